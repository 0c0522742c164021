using AkkaKv.Core.Access;
using AkkaKv.Core.Staging;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>
/// Replies with the largest chunk that the client's server accepts. Repeated for an open area, it fails if the store has gained keys or
/// functions that would fail the commit.
/// </summary>
internal sealed class StageBegin() : StageOperation(
    440, "BEGIN id [REPLACE|REPLACEKEYS]", "Opens a hidden staging area for a restore or an import, and drops any other.",
    CommandFlags.GrowsValue)
{
    /// <summary>A chunk of this size travels like any short request (<see cref="Limits.ShortRequestBytesMax"/>).</summary>
    private const int ChunkBytes = 240 * 1024;

    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        ModeOf(arguments, features) is null ? Errors.Syntax : base.CheckAt(features, arguments);

    private protected override void Run(ref Execution x, StagingState staging, long id)
    {
        var mode = ModeOf(x.Arguments, x.Features)!.Value;
        if (x.Shard?.IsMoving == true)
        {
            x.Reply.Error("ERR slots are moving to or from this shard; wait until 'shard list' shows no move");
            return;
        }

        if (mode == StagingMode.IntoEmpty && id != staging.LastCommit.Id && RefuseIfNotEmpty(ref x)) return;
        if (id == staging.Area?.Id && !StagedDefinitions.RequireMergeable(ref x, staging.Area)) return;
        staging.Begin(id, mode, x.Index, x.Now, x.Features);
        x.Reply.Integer(Math.Min(ChunkBytes, x.ValueBytesMax));
    }

    private static StagingMode? ModeOf(RequestArguments arguments, Features features) => arguments.Count switch
    {
        3 => StagingMode.IntoEmpty,
        4 when arguments.Is(3, "REPLACE"u8) => StagingMode.Replace,
        4 when arguments.Is(3, "REPLACEKEYS"u8) && features.MergesCodeAtCommit => StagingMode.ReplaceKeys,
        _ => null,
    };
}

/// <summary>
/// Replies with the offset at which the owner must continue. That is before the end of the chunk if the budget ran out. A chunk for any
/// other offset than the expected one is ignored.
/// </summary>
internal sealed class StageAppend() : StageOperation(
    441, "APPEND id offset chunk", "Adds the next bytes to a staging area.", CommandFlags.DenyOutOfMemory)
{
    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        base.CheckAt(features, arguments) ?? CheckNumber(arguments[3]);

    private protected override void Run(ref Execution x, StagingState staging, long id)
    {
        if (FindArea(ref x, staging, id) is not { } area) return;
        if (!x.Log.IsOffThread && area.Pending.CompletesLongRecord(x[4].Length))
        {
            x.Budget.RefuseAsTooLarge();
            return;
        }

        staging.Renew(id, x.Now);
        if (x.Log.Allowance.GrowthBytes == 0)
        {
            x.Reply.Error(MemoryErrors.HardLimit);
            return;
        }

        if (x.Integer(3) == area.Offset && area.Append(ref x, x[4]) is { } problem)
        {
            staging.End(id);
            x.Reply.Error($"ERR the staged data was dropped: {problem}");
            return;
        }

        if (!x.Budget.IsRefused) x.Reply.Integer(area.Offset);
    }
}

/// <summary>
/// Replies with the number of keys. HOLD suspends expiry until the owner ends or stops renewing the area. USERS replaces all users with
/// the given ACL rules.
/// </summary>
internal sealed class StageCommit() : StageOperation(
    442, "COMMIT id length checksum [USERS rules|HOLD]", "Atomically replaces all data with that of a staging area.",
    CommandFlags.ChangesUsers, KeySpec.WholeStore)
{
    internal override string? CheckAt(Features features, RequestArguments arguments)
    {
        if (arguments.Count > 5 && !HoldsExpiry(arguments) && !ReplacesUsers(arguments)) return Errors.Syntax;
        if (ReplacesUsers(arguments) && UserArgument.Decode(arguments[6], features, out _) is { } problem) return "ERR " + problem;
        return base.CheckAt(features, arguments) ?? CheckNumber(arguments[3]) ?? CheckNumber(arguments[4]);
    }

    public override CommandSpec? ImpliedCommand(RequestArguments arguments) =>
        ReplacesUsers(arguments) ? OperationTable.Get<SetUser>() : null;

    private protected override void Run(ref Execution x, StagingState staging, long id)
    {
        if (id != staging.LastCommit.Id)
        {
            if (FindArea(ref x, staging, id) is not { } area || (area.Mode == StagingMode.IntoEmpty && RefuseIfNotEmpty(ref x))) return;
            if (!area.IsComplete || area.Offset != x.Integer(3) || area.Checksum != x.Integer(4))
            {
                x.Reply.Error("ERR the staged data is incomplete or does not match its checksum; nothing was changed");
                return;
            }

            if (x.Shard is { } shard && area.Databases.CountIn(shard.Owned) != area.Databases.Count)
            {
                x.Reply.Error("ERR the staged data has keys of other shards; nothing was changed");
                return;
            }

            var users = ReplacesUsers(x.Arguments) && UserArgument.Decode(x[6], x.Features, out var read) is null ? read : null;
            if (!StagedDefinitions.TryCommit(ref x, area, HoldsExpiry(x.Arguments), users)) return;
        }

        x.Reply.Integer(staging.LastCommit.Keys);
    }

    private static bool HoldsExpiry(RequestArguments arguments) => arguments.Count == 6 && arguments.Is(5, "HOLD"u8);

    private static bool ReplacesUsers(RequestArguments arguments) => arguments.Count == 7 && arguments.Is(5, "USERS"u8);
}

internal sealed class StageRenew() : StageOperation(
    443, "RENEW id", "Keeps a staging area, or its hold on expiry, alive for another minute.")
{
    private protected override void Run(ref Execution x, StagingState staging, long id)
    {
        if (staging.Renew(id, x.Now)) x.Reply.Ok();
        else x.Reply.Error(NoSuchArea);
    }
}

internal sealed class StageEnd() : StageOperation(444, "END id", "Drops an uncommitted staging area, or ends its hold on expiry.")
{
    private protected override void Run(ref Execution x, StagingState staging, long id)
    {
        staging.End(id);
        x.Reply.Ok();
    }
}

/// <summary>Makes an idle log reach the deadline of staging or of an upload. The timestamp of the entry does the work.</summary>
internal sealed class ExpireStaging() : Operation(
    445, "server", "EXPIRESTAGING", "Drops an abandoned staging area.", CommandFlags.Internal, KeySpec.None)
{
    public override int Level => FeatureLevel.V3;

    internal override void Run(ref Execution x) => x.Reply.Ok();
}

/// <summary>A subcommand of STAGE (rule R26). The first argument is the id of the area: a positive number that its owner chose.</summary>
internal abstract class StageOperation : Operation
{
    private protected const string NoSuchArea = "ERR no such staging area: it timed out, or another restore or import has replaced it";

    private protected StageOperation(
        int code, string line, string summary, CommandFlags flags = CommandFlags.None, KeySpec keys = default)
        : base(
            code, "server", "STAGE|" + line, summary,
            flags | CommandFlags.Write | CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti | CommandFlags.Staging, keys)
    {
        // Staging writes any key and loads functions, so permission for @write or @keyspace must not include it.
        Categories = Categories.Admin | Categories.Slow | Categories.Dangerous;
    }

    public sealed override int Level => FeatureLevel.V3;

    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        RespNumber.TryParse(arguments[2], out var id) && id > 0 ? null : "ERR the id of a staging area must be a positive integer";

    internal sealed override void Run(ref Execution x) => Run(ref x, x.Log.Staging, x.Integer(2));

    private protected abstract void Run(ref Execution x, StagingState staging, long id);

    private protected static string? CheckNumber(ReadOnlySpan<byte> argument) =>
        RespNumber.TryParse(argument, out _) ? null : Errors.NotAnInteger;

    /// <summary>Returns the open area if it has this id; otherwise replies with an error.</summary>
    private protected static StagingArea? FindArea(ref Execution x, StagingState staging, long id)
    {
        if (staging.Area?.Id == id) return staging.Area;
        x.Reply.Error(NoSuchArea);
        return null;
    }

    private protected static bool RefuseIfNotEmpty(ref Execution x)
    {
        var keys = x.Log.Staging.LiveKeys;
        if (keys > 0) x.Reply.Error($"NOTEMPTY the store holds {keys} keys; nothing was changed");
        return keys > 0;
    }
}
