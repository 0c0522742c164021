namespace AkkaKv.RespClient.Tests;

public sealed class RespConnectionTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Fact]
    public void Pipelined_replies_of_any_size_are_read_and_push_messages_are_skipped()
    {
        var values = ((int[])[1, 40_000, 40_000, 300_000, 0, 65_536]).Select(static length => new string('x', length)).ToList();
        using var server = new ScriptedServer([.. values.Select(static value => $">1\r\n+news\r\n${value.Length}\r\n{value}\r\n")]);
        using var connection = RespConnection.Open(server.Parsed, Timeout);

        connection.Send(values.Select(static _ => Arg.Command("GET", "a")));

        Assert.Equal(values, values.ConvertAll(_ => connection.ReceiveReply().Text));
    }

    [Fact]
    public async Task Reply_beyond_the_limit_is_invalid()
    {
        using var server = new ScriptedServer($"$500000\r\n{new string('x', 200_000)}");
        using var connection = await RespConnection.OpenAsync(server.Parsed, CancellationToken.None);
        connection.ReplyBytesMax = 128 * 1024;

        await Assert.ThrowsAsync<InvalidDataException>(() => connection.ExecuteAsync(["GET", "a"], CancellationToken.None));
    }
}
