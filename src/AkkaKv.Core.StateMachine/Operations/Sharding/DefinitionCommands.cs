using AkkaKv.Core.Access;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Sharding;

internal sealed class ShardVersion() : ShardOperation(
    491, "VERSION", "Returns the version of this shard's users, functions and scripts.", CommandFlags.Composed)
{
    private protected override string? Run(ref Execution x, ShardState shard)
    {
        x.Reply.Integer(shard.Definitions.Version);
        return null;
    }
}

/// <summary>A shard below level 6 refuses this command, as it does the definitions of derived state.</summary>
internal sealed class ShardLevel() : ShardOperation(653, "LEVEL", "Returns the feature level of this shard.", CommandFlags.Composed)
{
    public override int Level => FeatureLevel.V6;

    private protected override string? Run(ref Execution x, ShardState shard)
    {
        x.Reply.Integer(x.Features.Level);
        return null;
    }
}

/// <summary>The data is the <see cref="ShardLevels.KeyOf"/> the shard that has replied to <see cref="ShardLevel"/>.</summary>
internal sealed class ShardReached() : ShardOperation(
    659, "REACHED level data", "Records the feature level of another shard at shard 0.", CommandFlags.Composed)
{
    public override int Level => FeatureLevel.V7;

    private protected override string? Run(ref Execution x, ShardState shard)
    {
        if (shard.Id != 0) return "ERR only shard 0 records the feature levels of shards";
        ShardLevels.Raise(ref x, x[3], byte.CreateSaturating(x.Integer(2)));
        return null;
    }
}

/// <summary>Only shard 0 is certain to know every shard. One that it adds later receives at least this version before it joins.</summary>
internal sealed class ShardRecipients() : ShardOperation(
    496, "RECIPIENTS", "Returns the version of the definitions, and the shards that must receive it.", CommandFlags.Composed)
{
    private protected override string? Run(ref Execution x, ShardState shard)
    {
        x.Reply.Array(1 + shard.Directory.Members.Count());
        x.Reply.Integer(shard.Definitions.Version);
        foreach (var member in shard.Directory.Members) x.Reply.Integer(member);
        return null;
    }
}

/// <summary>The data is a chunk of <see cref="DefinitionPart"/>s. The parts of one version agree, whichever agent sends them.</summary>
internal sealed class ShardOffer() : ShardOperation(
    492, "OFFER version data", "Stores parts of a version of the users, functions and scripts.", CommandFlags.Composed)
{
    public const string Invalid = "ERR invalid definitions";

    private protected override string? Run(ref Execution x, ShardState shard)
    {
        var (version, held) = (x.Integer(2), shard.Definitions);
        if (shard is { Id: 0, HasDefinitions: true } || DefinitionPart.Decode(x[3], x.Features) is not { } parts) return Invalid;
        if (version <= held.Version) return null;
        if (version < held.Offered) return ShardDefine.Superseded;

        var offered = version == held.Offered ? x.GetTable(SystemTables.OfferedParts) : default;
        foreach (var part in parts) offered = offered.Put(part.Key, part.Value.Span);
        x.Budget.ChargeBytes((long)parts.Count * Limits.ElementWriteBytes);
        x.SetTable(SystemTables.OfferedParts, offered);
        x.Log.Shard = shard with { Definitions = held with { Offered = version } };
        return null;
    }
}

/// <summary>
/// Atomically applies the offered parts to the version <c>base</c>, or to nothing if that is 0. The sender submits this only after all its
/// offers are committed.
/// </summary>
internal sealed class ShardDefine() : ShardOperation(
    493, "DEFINE version base flushed-at", "Puts a version of the users, functions and scripts into effect.",
    CommandFlags.Composed | CommandFlags.ChangesUsers)
{
    public const string Superseded = "TRYAGAIN the shard has received another version meanwhile";

    /// <summary>More parts or bytes are applied off the replication thread. This much takes about ten milliseconds.</summary>
    private const int InlinePartsMax = 2048;
    private const int InlineBytesMax = 8 * 1024 * 1024;

    private protected override string? Run(ref Execution x, ShardState shard)
    {
        var version = x.Integer(2);
        var basis = x.Integer(3);
        var flushedAt = x.Integer(4);
        var held = shard.Definitions;
        if (shard is { Id: 0, HasDefinitions: true }) return "ERR shard 0 accepts no definitions";
        if (version <= held.Version) return null;
        if (version < held.Offered || (basis != 0 && basis != held.Version)) return Superseded;

        var offered = version == held.Offered ? x.GetTable(SystemTables.OfferedParts).Elements : default;
        if (!x.Log.IsOffThread && (offered.Count > InlinePartsMax || offered.Bytes > InlineBytesMax))
        {
            x.Budget.RefuseAsTooLarge();
            return null;
        }

        if (basis == 0)
        {
            Libraries.Clear(ref x);
            x.SetTable(SystemTables.LoadedScripts, default);
        }

        if (flushedAt != held.FlushedAt)
        {
            x.SetTable(SystemTables.RecentScripts, default);
            x.SetTable(SystemTables.UnsharedScripts, default);
        }

        var parts = new List<DefinitionPart>();
        for (var cursor = offered.First; cursor.IsFound; cursor.MoveNext())
            parts.Add(DefinitionPart.Of(cursor.KeyMemory[NameTree.HashBytes..], cursor.ValueMemory));

        // A function may move from one library to another, so all old libraries are removed before any new one is added.
        foreach (var part in parts.Where(static part => part.Kind is DefinitionKind.Library or DefinitionKind.LibraryRemoval))
            Libraries.Remove(ref x, part.Name.Span);
        foreach (var part in parts) Apply(ref x, part);
        ModuleTable.Definitions.Receive(ref x, parts, isComplete: basis == 0);
        x.Budget.ChargeBytes(offered.Bytes);
        x.SetTable(SystemTables.OfferedParts, default);
        x.Log.Shard = shard with { Definitions = held with { Version = version, FlushedAt = flushedAt } };

        // The successor of shard 0 has now received the definitions of one shard, and sends them to all.
        x.RaiseDefinitionVersion();
        return null;
    }

    private static void Apply(ref Execution x, DefinitionPart part)
    {
        var name = part.Name.Span;
        switch (part.Kind)
        {
            case DefinitionKind.Script:
                x.SetTable(SystemTables.LoadedScripts, x.GetTable(SystemTables.LoadedScripts).Put(name, part.Value.Span));
                RemoveScript(ref x, SystemTables.UnsharedScripts, name);
                break;
            case DefinitionKind.ScriptRemoval:
                RemoveScript(ref x, SystemTables.LoadedScripts, name);
                break;
            case DefinitionKind.Library:
                Libraries.Add(ref x, name, part.Value.Span);
                break;
            case DefinitionKind.Users:
                x.Log.Users = part.Value.IsEmpty ? null : UserArgument.DecodeUntrimmed(part.Value.Span, x.Features);
                break;
            case DefinitionKind.ScriptLimit:
                ScriptLimit.Set(ref x, isLong: !part.Value.IsEmpty);
                break;
        }
    }

    private static void RemoveScript(ref Execution x, SystemTable table, scoped ReadOnlySpan<byte> name)
    {
        if (x.GetTable(table) is var scripts && scripts.Find(name).IsFound) x.SetTable(table, scripts.Remove(name));
    }
}

/// <summary>The data is a chunk of scripts. They are ignored if a SCRIPT FLUSH has followed the one that their shard knew.</summary>
internal sealed class ShardShare() : ShardOperation(
    494, "SHARE flushed-at data", "Stores scripts at shard 0 that another shard has loaded.", CommandFlags.Composed)
{
    private protected override string? Run(ref Execution x, ShardState shard)
    {
        var parts = shard.Id == 0 ? DefinitionPart.Decode(x[3], x.Features) : null;
        if (parts is null || parts.Exists(static part => part.Kind != DefinitionKind.Script)) return "ERR invalid scripts";
        if (x.Integer(2) != shard.Definitions.FlushedAt) return null;
        foreach (var part in parts)
            if (DefinitionLimit.HasRoomForScript(x.Log, part.Value.Length)) x.TryLoad(ScriptId.FromBytes(part.Name.Span), part.Value.Span);
        return null;
    }
}

/// <summary>The data is the value for <see cref="SystemTables.ConfiguredUsers"/>.</summary>
internal sealed class ShardConfigure() : ShardOperation(
    495, "CONFIGURE data", "Logs the users in the configuration of shard 0.", CommandFlags.Composed)
{
    private protected override string? Run(ref Execution x, ShardState shard)
    {
        if (shard.Id != 0 || UserArgument.DecodeUntrimmed(x[2], x.Features) is null) return "ERR invalid users";
        x.SetTable(SystemTables.ConfiguredUsers, x[2].IsEmpty ? default : default(HashValue).Put([], x[2]));
        x.RaiseDefinitionVersion();
        return null;
    }
}
