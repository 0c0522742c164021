using System.Globalization;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Transactions;

/// <summary>
/// What must hold for one watched key when its transaction is applied (rule R21). In the log it is the version alone, or from level 3 on
/// the three numbers separated by commas.
/// </summary>
/// <param name="Version">The version that WATCH saw, or <see cref="Transaction.Absent"/>.</param>
/// <param name="UnchangedUpTo">The key is known not to have changed up to this entry; null to compare the version only.</param>
/// <param name="FieldExpiry">When the next hash field of the key expires, which does not change its version. Unix milliseconds.</param>
internal readonly record struct WatchCondition(long Version, LogIndex? UnchangedUpTo = null, long FieldExpiry = Item.NoExpiry)
{
    /// <summary>A condition that never holds, for a key that is known to have changed.</summary>
    public static WatchCondition Violated { get; } = new(-1);

    /// <summary>The feature level that the log must have reached to contain this condition.</summary>
    internal int Level => UnchangedUpTo is null ? FeatureLevel.Initial : FeatureLevel.V3;

    /// <summary>Creates the condition that a key stays as a read found it.</summary>
    /// <param name="item">What the key held; null if it was absent.</param>
    /// <param name="applied">The last entry that the read saw.</param>
    /// <param name="features">The cluster's rules before the read.</param>
    public static WatchCondition Of(Item? item, LogIndex applied, Features features)
    {
        var version = item?.Version.Value ?? Transaction.Absent;
        if (!features.HasRemovalHistory) return new WatchCondition(version);
        if (item is not CollectionItem { Times: { } times }) return new WatchCondition(version, applied);
        var next = times.Times.From((ulong)times.Timestamp + 1);
        return new WatchCondition(version, applied, next.IsFound ? (long)ScoreIndex.NumberAt(next) : Item.NoExpiry);
    }

    internal static bool TryParse(ReadOnlySpan<byte> text, out WatchCondition condition)
    {
        condition = default;
        var (first, last) = (text.IndexOf((byte)','), text.LastIndexOf((byte)','));
        if (!RespNumber.TryParse(first < 0 ? text : text[..first], out var version)) return false;
        condition = new WatchCondition(version);
        if (first < 0) return true;
        if (first == last || !RespNumber.TryParse(text[(first + 1)..last], out var index) || index < 0) return false;
        if (!RespNumber.TryParse(text[(last + 1)..], out var expiry)) return false;
        condition = new WatchCondition(version, new LogIndex(index), expiry);
        return true;
    }

    internal void WriteTo(OperationWriter writer)
    {
        if (UnchangedUpTo is not { } index)
        {
            writer.Add(Version);
            return;
        }

        Span<byte> text = stackalloc byte[3 * (RespNumber.DigitsMax + 1)];
        Invariant.Holds(System.Text.Unicode.Utf8.TryWrite(
            text, CultureInfo.InvariantCulture, $"{Version},{index.Value},{FieldExpiry}", out var length));
        writer.Add(text[..length]);
    }

    /// <summary>Checks the condition for a key of the current database.</summary>
    internal bool Holds(in Execution x, ReadOnlySpan<byte> key)
    {
        // The lookup comes first: it removes an expired key, which the history then knows.
        if ((x.Peek(key)?.Version.Value ?? Transaction.Absent) != Version) return false;
        if (UnchangedUpTo is not { } index) return true;
        var state = x.State!;
        if (FieldExpiry <= state.ExpiryTime || state.Removals.WasReplacedAfter(x.Database, index)) return false;
        if (Version != Transaction.Absent) return true;

        // Another shard may have had the slot meanwhile. A key that comes back has a new version, but an absent key leaves no trace.
        return !(x.Shard?.SlotsChangedAt > index) && !state.Removals.MayHaveExistedAfter(x.Database, state.TableOf(0)!.Hash(key), index);
    }
}
