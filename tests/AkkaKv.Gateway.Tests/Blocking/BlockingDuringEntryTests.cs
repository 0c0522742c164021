using AkkaKv.Core;

namespace AkkaKv.Gateway.Tests.Blocking;

/// <summary>Tests clients that block while the entry that they wait for is being applied, after its listeners were chosen.</summary>
public sealed class BlockingDuringEntryTests : GatewayTestBase
{
    [Theory]
    [InlineData("RPUSH l written", "BLPOP l 0")]
    [InlineData("SWAPDB 0 1", "BLPOP none l 0")]
    [InlineData("ZADD z 1 written", "BZPOPMIN z 0")]
    [InlineData("XADD s 1 f written", "XREAD BLOCK 0 STREAMS s 0")]
    [InlineData("XADD s 1 f written", "XREAD BLOCK 0 STREAMS none s 0 0")]
    [InlineData("XADD s 1 f written", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >")]
    [InlineData("SET k written", "XREAD BLOCK 0 STREAMS akkakv:changes LAST")]
    public void Client_receives_the_data_of_that_entry(string write, string read)
    {
        var writer = Fixture.Connect();
        writer.Run(
            "SELECT 1 => OK", "RPUSH l written => 1", "SELECT 0 => OK",
            "XGROUP CREATE s g 0 MKSTREAM => OK", "XGROUP CREATECONSUMER s g c => 1");
        var lastChange = writer.Request("XRANGE", "akkakv:changes", "-", "+").Items[^1].Items[0].Text;
        var pause = new EntryPause();
        Fixture.Replica.Changes.Add(pause);
        writer.Send(write + "\r\n");
        Assert.True(pause.Reached.Wait(RawClient.Timeout));

        var reader = Fixture.SendAndBlock(read.Replace("LAST", lastChange, StringComparison.Ordinal));
        pause.Gate.Set();

        Assert.Contains("written", reader.Read().ToString(), StringComparison.Ordinal);
    }

    /// <summary>Holds an entry before its first command. As the last listener, it is asked only after all others were inactive.</summary>
    private sealed class EntryPause : IChangeListener
    {
        public ManualResetEventSlim Reached { get; } = new();

        public ManualResetEventSlim Gate { get; } = new();

        public bool IsListening
        {
            get
            {
                Reached.Set();
                Gate.Wait(RawClient.Timeout);
                return false;
            }
        }

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) => false;

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
        {
        }

        public void OnReplaced()
        {
        }
    }
}
