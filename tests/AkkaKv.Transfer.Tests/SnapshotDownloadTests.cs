using System.Text;

namespace AkkaKv.Transfer.Tests;

public sealed class SnapshotDownloadTests
{
    private const string Begun = ":1\r\n";
    private const string Loading = "-LOADING this server is behind\r\n";

    [Fact]
    public void Refusal_before_the_first_chunk_begins_again_at_the_next_server()
    {
        using var behind = new ScriptedServer(Begun, Loading);
        using var other = new ScriptedServer(Begun, "$5\r\nother\r\n");
        using var download = new SnapshotDownload([behind.Parsed, other.Parsed], TimeProvider.System);
        download.Begin();

        Assert.Equal("other", Encoding.UTF8.GetString(download.Next().Span));
    }

    [Fact]
    public void Refusal_after_a_chunk_fails_instead_of_joining_two_snapshots()
    {
        using var first = new ScriptedServer(Begun, "$5\r\nfirst\r\n", Loading);
        using var other = new ScriptedServer(Begun, "$5\r\nother\r\n");
        using var download = new SnapshotDownload([first.Parsed, other.Parsed], TimeProvider.System);
        download.Begin();
        Assert.Equal("first", Encoding.UTF8.GetString(download.Next().Span));

        var refusal = Assert.ThrowsAny<IOException>(() => download.Next());

        Assert.Contains("this server is behind", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(other.Received);
    }
}
