using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Sharding;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tests.Routing;

/// <summary>Moves the slot of the tag <c>{a}</c> between a gateway's store, which becomes shard 0, and an imaginary shard 1.</summary>
internal sealed class MovingSlot(GatewayFixture fixture)
{
    public const int Slot = 15495;
    public const string Moved = "-MOVED 15495 shard1:7001";

    private long _export;

    public void Join()
    {
        fixture.Submit<ShardCreate>(ShardEncoder.Encode(TestShards.Listing(0)));
        fixture.Submit<ShardAdd>(ShardEncoder.Encode(TestShards.Listing(1)));
    }

    public void Export()
    {
        Join();
        _export = long.Parse(fixture.Submit<ShardExport>(1, Slot));
    }

    public void Freeze()
    {
        if (fixture.Replica.State.Shard?.Outgoing is null)
            Export();
        Do<ShardFreeze>(_export);
    }

    public void Release() => Do<ShardRelease>(_export);

    public void Abort() => Do<ShardAbort>(_export, "");

    public void Finish() => Do<ShardFinish>(_export);

    /// <summary>Performs a whole move to shard 1.</summary>
    public void SendAway()
    {
        Freeze();
        Release();
        Finish();
        Purge();
    }

    public void Purge() => fixture.Submit<ShardPurge>(0);

    public void Import() => Assert.DoesNotMatch("^-", fixture.Submit<ShardImport>(1, 1, Slot));

    /// <summary>Receives the slot from shard 1, with the keys that the commands create.</summary>
    public void Seal(params string[] commands)
    {
        var stream = new List<byte>();
        var records = new RecordWriter((record, _) => stream.AddRange(record));
        foreach (var tokens in commands.Select(static command => command.Split(' ')))
        {
            var request = new OwnedRequest(tokens[0], [.. tokens.Skip(1).Select(Encoding.ASCII.GetBytes)]);
            records.Write(0, OperationTable.Find(request.Arguments)!, request.Arguments);
        }

        Import();
        fixture.Submit<ShardAppend>(1, 1, 0, stream.ToArray());
        Do<ShardSeal>(1, 1, stream.Count, Crc32C.Compute([.. stream]), commands.Length);
    }

    public void Own() => Do<ShardOwn>(1, 1, 2, 0);

    public void Cancel() => Do<ShardCancel>(1, 1);

    /// <summary>Learns that another store is listed for shard 0, which suspends this one.</summary>
    public void LearnOfReplacement()
    {
        Join();
        var successor = TestShards.Listing(9) with { Version = Limits.RecoveryIndexGap };
        Do<ShardLearn>(ShardEncoder.Encode(fixture.Replica.State.Shard!.Directory.With(0, successor)));
    }

    private void Do<T>(params object[] arguments)
        where T : ShardOperation => Assert.Equal("OK", fixture.Submit<T>(arguments));
}
