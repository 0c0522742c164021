using System.Collections.Immutable;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Storage;

namespace AkkaKv.Actors;

/// <summary>Entries that were read back from the log, and the position before them.</summary>
internal sealed record LogRead(long Ticket, LogPosition Previous, ImmutableArray<Entry> Entries)
{
    /// <summary>Reads the requested entries. The preceding entry is read too, because the result needs its epoch.</summary>
    public static LogRead From(ReplicaStorage storage, Effect.ReadLog effect)
    {
        // The reloader knows the positions, and releases the entries.
        if (effect.Ticket == LogReloader.Ticket)
            return new LogRead(effect.Ticket, LogPosition.Start, [.. storage.Log.ReadPooled(effect.After.Next, effect.BytesMax)]);

        if (effect.After == storage.Log.Base.Index)
            return new LogRead(effect.Ticket, storage.Log.Base, [.. storage.Log.Read(effect.After.Next, effect.BytesMax)]);

        var entries = storage.Log.Read(effect.After, effect.BytesMax);
        if (entries.Count == 0 || entries[0].Index != effect.After)
            return new LogRead(effect.Ticket, LogPosition.Start, []);

        // A large preceding entry can use up the byte limit. Read again without it in that case.
        var wanted = entries.Count > 1 ? entries.Skip(1) : storage.Log.Read(effect.After.Next, effect.BytesMax);
        return new LogRead(effect.Ticket, entries[0].Position, [.. wanted]);
    }
}
