using System.Runtime.InteropServices;

namespace AkkaKv.Core.State;

/// <summary>
/// Encodes and counts the <b>stubs</b> of one heap, which are its <see cref="ColdItem"/>s. The stub of an object is the item itself. That
/// of a record is a record with the address in place of the value, so residency does not change which of the two a key is. One writer.
/// </summary>
internal sealed class StubTable
{
    /// <summary>The memory of a stub that is an object, without its key.</summary>
    private const int ObjectBytes = 136 + HeapSize.TableCell + HeapSize.ObjectAddress;

    private readonly Dictionary<ValueFile, int> _numbers = [];
    private readonly Stack<int> _freeNumbers = new();

    /// <summary>The linked stubs of each file, by its number.</summary>
    private readonly List<long> _counts = [];

    /// <summary>A free number keeps its file until it is reused, because a replaced stub may still be decoded.</summary>
    private volatile ValueFile?[] _files = [];

    public long Count { get; private set; }

    /// <summary>By how much the linked stubs are smaller than their items would be.</summary>
    public long SavedBytes { get; private set; }

    /// <summary>The part of that in <see cref="KeyTable.LargeCollectionBytes"/>.</summary>
    public long SavedCollectionBytes { get; private set; }

    /// <summary>The files that linked stubs refer to.</summary>
    public IEnumerable<ValueFile> Files => _numbers.Where(file => _counts[file.Value] > 0).Select(static file => file.Key);

    /// <summary>Returns the header of the stub for a record.</summary>
    public static RecordHeader HeaderFor(in RecordHeader header) =>
        header with { ValueLength = Body.Bytes, OrderLength = 0, IsStub = true };

    /// <summary>Returns by how much a stub is smaller than its item.</summary>
    public static long SavedBy(Item item) => item.Header is { Fits: true } header
        ? SavedBy(header)
        : item.MemoryBytes - ObjectBytes - HeapSize.OfBytes(item.Key.Length);

    /// <summary>Returns by how much a stub is smaller than its record.</summary>
    public static long SavedBy(in RecordHeader header) =>
        Math.Max(0, SizeClass.BytesOf(header.Class) - SizeClass.BytesOf(HeaderFor(header).Class));

    /// <summary>Returns true if a file is one of the <see cref="Files"/>.</summary>
    public bool RefersTo(ValueFile file) => _numbers.TryGetValue(file, out var number) && _counts[number] > 0;

    /// <summary>Writes what the stub of a record has in place of the value.</summary>
    /// <param name="file">The result of <see cref="NumberOf"/>.</param>
    public static void Encode(in RecordHeader header, int file, int offset, Span<byte> body)
    {
        var lengths = header.ValueLength | (header.OrderLength << Body.ValueLengthBits);
        MemoryMarshal.Write(body, new Body(file, offset, lengths));
    }

    /// <summary>For any thread. If the block is being reused, the result is null or wrong.</summary>
    public ColdItem? Decode(in KeyRecord stub, ulong hash, ItemLocation location, Usage usage)
    {
        var files = _files;
        if (!MemoryMarshal.TryRead<Body>(stub.Value, out var body) || (uint)body.File >= files.Length) return null;
        if (files[body.File] is not { } file) return null;
        var (orderLength, valueLength) = Math.DivRem(body.Lengths, 1 << Body.ValueLengthBits);
        var outline = new ItemOutline(stub.Header with { ValueLength = valueLength, OrderLength = orderLength, IsStub = false });
        return new ColdItem(stub.Key.ToArray(), hash, outline, new ValueAddress(file, body.Offset)) { Location = location, Usage = usage };
    }

    /// <summary>Counts a stub that enters its table if the sign is +1, and one that leaves it if it is -1.</summary>
    public void Change(ColdItem item, int sign)
    {
        _counts[NumberOf(item.Address.File)] += sign;
        Count += sign;
        SavedBytes += sign * SavedBy(item);
        if (KeyTable.IsLargeCollection(item)) SavedCollectionBytes += sign * SavedBy(item);
    }

    /// <summary>Keeps the <see cref="Files"/> on disk; null if there are none.</summary>
    public DataFileHold? Hold(bool isForReader = false)
    {
        DataFileHold? hold = null;
        foreach (var file in Files) file.AddTo(ref hold, isForReader);
        return hold;
    }

    /// <summary>Frees the numbers of the other files. No rollback may be possible.</summary>
    public void ForgetUnusedFiles()
    {
        foreach (var (file, number) in _numbers)
            if (_counts[number] == 0 && _numbers.Remove(file)) _freeNumbers.Push(number);
    }

    /// <summary>Returns the number by which stubs refer to a file, and assigns one if necessary.</summary>
    public int NumberOf(ValueFile file)
    {
        if (_numbers.TryGetValue(file, out var number)) return number;
        if (!_freeNumbers.TryPop(out number))
        {
            number = _counts.Count;
            _counts.Add(0);
        }

        if (number == _files.Length) _files = [.. _files, .. new ValueFile?[number + 1]];
        _files[number] = file;
        return _numbers[file] = number;
    }

    private readonly record struct Body(int File, int Offset, int Lengths)
    {
        public const int Bytes = 3 * sizeof(int);
        public const int ValueLengthBits = 17;
    }
}
