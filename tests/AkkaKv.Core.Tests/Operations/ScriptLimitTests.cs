using System.Buffers;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.State;
using AkkaKv.Core.Tests.Replication;
using AkkaKv.Core.Tests.State;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests that a script reaches its work limit at the same point on every version that shares a log (R22, R24).</summary>
public sealed class ScriptLimitTests
{
    private const string Calls = "for i = 1, 400000 do math.floor(i) end return 1";

    private readonly TestLog _log = new();

    [Fact]
    public void Long_limit_allows_scripts_that_ran_before_the_upgrade()
    {
        Assert.Equal("1", _log.Do("EVAL", Calls, "0"));
        Upgrade();
        Assert.Equal("\"short\"", _log.Do("SCRIPT", "LIMIT"));
        Assert.StartsWith("-ERR the script asks for more", _log.Do("EVAL", Calls, "0"), StringComparison.Ordinal);

        Assert.Equal("\"long\"", _log.Do("SCRIPT", "LIMIT", "LONG"));
        Assert.Equal("1", _log.Do("EVAL", Calls, "0"));
        Assert.Equal("\"short\"", _log.Do("SCRIPT", "LIMIT", "short"));
    }

    [Theory]
    [InlineData("local sum = 0 for i = 1, 1000000 do sum = sum + i end return 1")]
    [InlineData("for i = 1, 15000 do redis.call('hset', KEYS[1], i, i) end return 1")]
    public void Short_limit_allows_typical_scripts(string script)
    {
        Upgrade();
        Assert.Equal("1", _log.Do("EVAL", script, "1", "k"));
    }

    [Fact]
    public void Limit_survives_flushes_and_snapshots()
    {
        Upgrade();
        Transcript.Verify(_log, "SCRIPT LIMIT LONG = \"long\"\nSCRIPT FLUSH = OK\nFLUSHALL = OK");
        var reader = new SnapshotReader();
        reader.Append(TestStorage.Encode(_log.State));

        var restored = new TestLog(reader.Complete());
        restored.Session = restored.OpenSession(ordinal: 0, incarnation: 2);
        Assert.Equal("\"long\"", restored.Do("SCRIPT", "LIMIT"));
    }

    private void Upgrade()
    {
        var (writer, request) = (new OperationWriter(), new ArrayBufferWriter<byte>());
        RaiseLevel.Write(writer, 2);
        RequestCodec.Write(request, 0, 0, 0, writer.Count, writer.Written);
        _log.State.Apply(_log.NextEntry(request.WrittenMemory), _log);
    }
}
