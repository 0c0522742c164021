using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.RedisTypes.Strings;

/// <summary>Replies with 1 if a register changed or the key was created, otherwise 0.</summary>
internal sealed class PfAdd() : Operation(
    78, "hyperloglog", "PFADD key [element ...]", "Adds elements to a HyperLogLog.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryLookupStringForWrite(x[1], out var target)) return;
        var item = target.Item;
        var value = item is null ? default : item.Value;
        if (item is not null && !HyperLogLogKeys.TryValidate(ref x, value)) return;
        bool changes;
        if (HyperLogLog.IsDense(value))
        {
            changes = AddToDense(ref x, target, value);
        }
        else
        {
            Span<byte> registers = stackalloc byte[HyperLogLog.Registers];
            registers.Clear();
            if (item is not null && !HyperLogLogKeys.TryMerge(ref x, value, registers)) return;
            x.Budget.ChargeElements(value.Length / 8);
            changes = item is null;
            for (var i = 2; i < x.Count; i++)
            {
                var (register, rank) = HyperLogLog.Locate(x[i]);
                changes |= registers[register] < rank;
                registers[register] = Math.Max(registers[register], rank);
            }

            if (changes) x.Write(target, HyperLogLog.Create(registers, value, isDense: false), item?.ExpireAt ?? Item.NoExpiry);
        }

        x.Reply.Integer(changes ? 1 : 0);
    }

    /// <summary>Adds the elements to a dense value. Most elements change no register, so the key is only modified once one does.</summary>
    private static bool AddToDense(ref Execution x, scoped in WriteTarget target, scoped ReadOnlySpan<byte> value)
    {
        Span<byte> changed = default;
        for (var i = 2; i < x.Count; i++)
        {
            var (register, rank) = HyperLogLog.Locate(x[i]);
            if (HyperLogLog.Read(changed.IsEmpty ? value : changed, register) >= rank) continue;
            if (changed.IsEmpty) changed = x.Edit(target, HyperLogLog.DenseBytes);
            HyperLogLog.Write(changed, register, rank);
        }

        if (!changed.IsEmpty) HyperLogLog.InvalidateEstimate(changed);
        return !changed.IsEmpty;
    }
}

internal sealed class PfCount() : Operation(
    79, "hyperloglog", "PFCOUNT key [key ...]", "Estimates the number of distinct elements in one or more HyperLogLogs.",
    CommandFlags.ReadOnly, KeySpec.All)
{
    internal override ValueUse ValueUse => ValueUse.InTurn;

    internal override void Run(ref Execution x)
    {
        if (!x.TryFindString(x[1], out var first)) return;
        var value = x.Count > 2 || first is null ? default : first.Value;
        if (HyperLogLog.HasHeader(value) && HyperLogLog.TryGetEstimate(value, out var estimate))
        {
            x.Reply.Integer(estimate);
            return;
        }

        Span<byte> registers = stackalloc byte[HyperLogLog.Registers];
        registers.Clear();
        if (HyperLogLogKeys.TryMergeKeys(ref x, registers, out _)) x.Reply.Integer(HyperLogLog.Estimate(registers));
    }
}

/// <summary>The destination is also one of the sources. Its expiry is preserved.</summary>
internal sealed class PfMerge() : Operation(
    80, "hyperloglog", "PFMERGE destkey [sourcekey ...]", "Merges HyperLogLogs into the destination key.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory, KeySpec.All with { Roles = KeyRoles.IntoFirst })
{
    private protected override string EventName => "pfadd";

    internal override void Run(ref Execution x)
    {
        Span<byte> registers = stackalloc byte[HyperLogLog.Registers];
        registers.Clear();
        if (!HyperLogLogKeys.TryMergeKeys(ref x, registers, out var isDense)) return;
        var target = x.LookupForWrite(x[1]);
        var before = target.Item is null ? default : target.Item.Value;
        x.Write(target, HyperLogLog.Create(registers, before, isDense), target.Item?.ExpireAt ?? Item.NoExpiry);
        x.Reply.Ok();
    }
}

file static class HyperLogLogKeys
{
    /// <summary>Returns false and writes an error reply if the value is not a HyperLogLog.</summary>
    public static bool TryValidate(ref Execution x, scoped ReadOnlySpan<byte> value)
    {
        if (HyperLogLog.HasHeader(value)) return true;
        x.Reply.Error("WRONGTYPE Key is not a valid HyperLogLog string value.");
        return false;
    }

    /// <summary>
    /// Merges a value into <paramref name="registers"/>. Returns false and writes an error reply if the value is corrupt.
    /// </summary>
    public static bool TryMerge(ref Execution x, scoped ReadOnlySpan<byte> value, scoped Span<byte> registers)
    {
        if (HyperLogLog.TryMerge(value, registers)) return true;
        x.Reply.Error("INVALIDOBJ Corrupted HLL object detected");
        return false;
    }

    /// <summary>Merges all keys of the request into <paramref name="registers"/>. Returns false after writing an error reply.</summary>
    public static bool TryMergeKeys(ref Execution x, scoped Span<byte> registers, out bool isAnyDense)
    {
        isAnyDense = false;
        if (!x.Budget.TryChargeElements((x.Count - 1L) * HyperLogLog.ReadCost)) return false;
        for (var i = 1; i < x.Count; i++)
        {
            if (!x.TryFindString(x[i], out var item)) return false;
            if (item is null) continue;
            var value = item.Value;
            if (!TryValidate(ref x, value) || !TryMerge(ref x, value, registers)) return false;
            isAnyDense |= HyperLogLog.IsDense(value);
        }

        return true;
    }
}
