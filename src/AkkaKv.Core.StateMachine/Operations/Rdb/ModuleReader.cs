using System.Buffers.Binary;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Rdb;

/// <summary>
/// Reads the tagged fields of a <see cref="DumpType.Module"/> value, which are not trusted. After a failure it keeps its
/// <see cref="Error"/> and returns zeroes, so a decoder can read several fields and check once.
/// </summary>
/// <param name="fields">The value after its <see cref="ModuleId"/>.</param>
internal ref struct ModuleReader(ReadOnlySpan<byte> fields, DumpLimits limits)
{
    private ReadOnlySpan<byte> _rest = fields;
    private long _unpackedBytes;

    /// <summary>The error reply for the first failure; null if there was none.</summary>
    public string? Error { get; private set; }

    /// <summary>The work so far, in the units of <see cref="DumpLimits.WorkMax"/>.</summary>
    public long Work { get; private set; }

    /// <summary>The auxiliary elements that the decoder has found, if its type has any.</summary>
    public Tree Auxiliary { get; set; }

    public readonly DumpLimits Limits => limits;

    public long ReadInteger() => ReadLength() is (ulong)ModuleField.Unsigned or (ulong)ModuleField.Signed ? (long)ReadLength() : Fail();

    public double ReadDouble()
    {
        if (ReadLength() != (ulong)ModuleField.Double || _rest.Length < sizeof(double)) return Fail();
        var value = BinaryPrimitives.ReadDoubleLittleEndian(_rest);
        _rest = _rest[sizeof(double)..];
        return value;
    }

    public ReadOnlySpan<byte> ReadString()
    {
        if (ReadLength() == (ulong)ModuleField.String && DumpedString.TryRead(ref _rest, out var text, limits.Features))
        {
            _unpackedBytes += text.IsCompressed ? text.Length : 0;
            if (_unpackedBytes > limits.UnpackedBytesMax) Fail(LegacyErrors.TooMuchWork);
            if (TryCharge(text.Length / Core.Limits.ElementBytes) && text.TryOpen(out var value)) return value;
        }

        Fail();
        return default;
    }

    /// <summary>Reads the tag that ends the value, after which nothing may follow.</summary>
    public void ReadEnd()
    {
        if (ReadLength() != (ulong)ModuleField.End || !_rest.IsEmpty) Fail();
    }

    /// <summary>Charges work that the decoder is about to do. Returns false after any failure.</summary>
    public bool TryCharge(long work)
    {
        Work += work;
        if (Work > limits.WorkMax) Fail(LegacyErrors.TooMuchWork);
        return Error is null;
    }

    /// <summary>Records a failure, unless there has been one. Returns 0.</summary>
    public int Fail(string error = DumpedElements.BadFormat)
    {
        Error ??= error;
        _rest = default;
        return 0;
    }

    private ulong ReadLength() => DumpedLength.TryRead(ref _rest, out var length) && TryCharge(1) ? length : (ulong)Fail();
}
