using AkkaKv.Core;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Health;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Shards;

/// <summary>A store's part in a deployment, as one of its servers knows it. It is the reply to SHARD STATE.</summary>
/// <param name="Listing">The store's current servers; null if this server does not know them.</param>
/// <param name="State">Null if the store is not a shard, or if the server is not ready and does not know yet.</param>
internal sealed record ShardReport(ShardListing? Listing, ShardState? State)
{
    /// <summary>The id of the reporting server within its store.</summary>
    public int ServerId { get; init; }

    /// <summary>Whether the reporting server is ready. The report of any other may be long out of date.</summary>
    public bool IsReady { get; init; }

    /// <summary>Null in the report of release 0.3.0 or earlier.</summary>
    public ServerState? ServerState { get; init; }

    /// <summary>Why the reporting server is not ready, and what to do. It has no meaning while it is ready.</summary>
    public string NotReadyReason { get; init; } = "";

    /// <summary>False only if the reporting server is known to have no data of a shard that has served, not even discarded.</summary>
    public bool MayHaveShardData => State is { } state
        ? !state.IsSuspended
        : !IsReady && ServerState is not (Health.ServerState.Empty or Health.ServerState.Stopped);

    /// <summary>The server's <c>redis-cluster</c> setting.</summary>
    public bool IsRedisClusterOn { get; init; }

    /// <summary>The store's feature level.</summary>
    public int Level { get; init; }

    public Features Features => Features.At(Level);

    /// <summary>The keys of all databases, without those of released slots.</summary>
    public long Keys { get; init; }

    /// <summary>The keys of the slots that the shard owns, and that the plan assigns to others.</summary>
    public long KeysToSend { get; init; }

    /// <summary>The keys of released slots that have not been deleted yet.</summary>
    public long LeftoverKeys { get; init; }

    /// <summary>The memory of the data, including <see cref="StagedBytes"/>.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>The memory of the keys that a move or a restore has copied here, and that are not visible yet.</summary>
    public long StagedBytes { get; init; }

    /// <summary>Returns the report on a state, without the facts that only the gateway knows. May be called from any thread.</summary>
    public static ShardReport Of(KeyValueState state)
    {
        var shard = state.Shard;
        var leftover = shard is null ? 0 : state.CountIn(shard.Leftover);
        return new(null, shard)
        {
            Level = state.Level,
            Keys = Math.Max(0, state.Count - leftover), // A purge may run between the two counts.
            KeysToSend = shard is null ? 0 : state.CountIn(shard.Leaving),
            LeftoverKeys = leftover,
            MemoryBytes = state.MemoryBytes,
            StagedBytes = state.StagedBytes,
        };
    }

    /// <summary>Reads what <see cref="Write"/> has written, in RESP2 or RESP3. Unknown fields are ignored.</summary>
    /// <exception cref="IOException">The reply lacks a field, or a field is malformed.</exception>
    public static ShardReport Parse(RespValue reply)
    {
        var listing = Field("listing");
        var state = Field("state");
        return new(
            listing.IsNull ? null : ShardDecoder.DecodeListing(listing.Bytes.Span) ?? throw Invalid("listing"),
            state.IsNull ? null : ShardDecoder.DecodeState(state.Bytes.Span) ?? throw Invalid("state"))
        {
            ServerId = (int)Field("server").Integer,
            IsReady = Field("ready").Integer == 1,
            ServerState = ServerFacts.Parse<ServerState>(Find("server-state")?.Text),
            NotReadyReason = Find("not-ready")?.Text ?? Readiness.Unexplained,
            IsRedisClusterOn = Field("redis-cluster").Integer == 1,
            Level = (int)Field("level").Integer,
            Keys = Field("keys").Integer,
            KeysToSend = Field("keys-to-send").Integer,
            LeftoverKeys = Field("leftover-keys").Integer,
            MemoryBytes = Field("memory-bytes").Integer,
            StagedBytes = Field("staged-bytes").Integer,
        };

        RespValue Field(string name) => Find(name) ?? throw Invalid(name);

        RespValue? Find(string name) => reply.Items.Chunk(2).FirstOrDefault(pair => pair[0].Text == name) is [_, var value] ? value : null;

        static IOException Invalid(string name) => new($"The field '{name}' of the reply to SHARD STATE is missing or malformed.");
    }

    public void Write(ReplyWriter reply)
    {
        (string Name, long Value)[] numbers =
        [
            ("server", ServerId), ("ready", IsReady ? 1 : 0), ("redis-cluster", IsRedisClusterOn ? 1 : 0), ("level", Level), ("keys", Keys),
            ("keys-to-send", KeysToSend), ("leftover-keys", LeftoverKeys), ("memory-bytes", MemoryBytes), ("staged-bytes", StagedBytes),
        ];
        reply.Map(4 + numbers.Length);
        Encoded("listing", Listing is null ? null : ShardEncoder.Encode(Listing));
        Encoded("state", State is null ? null : ShardEncoder.Encode(State));
        foreach (var (name, value) in numbers)
            reply.Field(name, value);
        reply.Field("server-state", ServerState is { } known ? ServerFacts.NameOf(known) : "");
        reply.Field("not-ready", NotReadyReason);

        void Encoded(string name, byte[]? bytes)
        {
            reply.Bulk(name);
            if (bytes is null)
                reply.Null();
            else
                reply.Bulk(bytes);
        }
    }
}
