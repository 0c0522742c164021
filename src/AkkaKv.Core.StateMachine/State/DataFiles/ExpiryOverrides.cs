using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.State;

/// <summary>
/// The <see cref="ExpiryOverride"/>s of one data file, by the positions of its items. A checkpoint writes items of similar size next to
/// each other, so with pages the memory follows the number of cold values, and not that of the small keys in the same file.
/// </summary>
/// <remarks>A manifest has them in one block, as varints: (items since the previous one, version, expiry or 0 for none)...</remarks>
internal sealed class ExpiryOverrides
{
    private const int PageLength = 32;
    private const int ArrayHeaderBytes = 24;
    private const int PageBytes = ArrayHeaderBytes + (PageLength * 2 * sizeof(long));

    private readonly ExpiryOverride[]?[] _pages;

    /// <summary>The copy that a checkpoint has. Its pages must not change.</summary>
    private ExpiryOverrides? _shared;

    private int _pageCount;

    /// <summary>The pages that only <see cref="_shared"/> still has.</summary>
    private int _replacedPageCount;

    public ExpiryOverrides(int itemCount) => _pages = new ExpiryOverride[]?[(itemCount + PageLength - 1) / PageLength];

    private ExpiryOverrides(ExpiryOverrides original) => _pages = [.. original._pages];

    /// <summary>The memory, including the pages that were copied because of a checkpoint.</summary>
    public long MemoryBytes => ArrayHeaderBytes + (_pages.Length * sizeof(long)) + ((long)(_pageCount + _replacedPageCount) * PageBytes);

    public ExpiryOverride this[int entry]
    {
        get => entry / PageLength < _pages.Length && _pages[entry / PageLength] is { } page ? page[entry % PageLength] : default;
        set => WritablePage(entry / PageLength)[entry % PageLength] = value;
    }

    /// <param name="checkpoint">The last entry of the manifest, which no version exceeds.</param>
    public static bool TryDecode(
        ReadOnlySpan<byte> block, DataFile file, LogIndex checkpoint, [NotNullWhen(true)] out ExpiryOverrides? overrides)
    {
        overrides = new ExpiryOverrides(file.Count);
        for (var entry = 0; !block.IsEmpty; entry++)
        {
            if (!block.TryTakeCount(out var gap) || gap >= file.Count - entry) return false;
            if (!Varint.TryRead(ref block, out var version) || !Varint.TryRead(ref block, out var expiry)) return false;
            entry += gap;
            if (!file.IsLive(entry) || version == 0 || version > (ulong)checkpoint.Value || expiry >= Item.NoExpiry) return false;
            overrides[entry] = new ExpiryOverride(new LogIndex((long)version), expiry == 0 ? Item.NoExpiry : (long)expiry);
        }

        return true;
    }

    /// <summary>Returns the block for the live items of a file; empty if none of them has an override.</summary>
    public static ReadOnlyMemory<byte> Encode(DataFile file)
    {
        if (file.Overrides is not { } overrides) return default;
        var (output, next) = (new ArrayBufferWriter<byte>(), 0);
        for (var entry = 0; entry < file.Count; entry++)
        {
            if (overrides[entry] is not { IsSet: true } found || !file.IsLive(entry)) continue;
            output.WriteVarint(entry - next);
            output.WriteVarint(found.Version.Value);
            output.WriteVarint(found.ExpireAt == Item.NoExpiry ? 0 : found.ExpireAt);
            next = entry + 1;
        }

        return output.WrittenMemory;
    }

    /// <summary>Returns a copy that another thread may read until <see cref="EndSharing"/>.</summary>
    public ExpiryOverrides Share() => _shared = new ExpiryOverrides(this);

    public void EndSharing() => (_shared, _replacedPageCount) = (null, 0);

    private ExpiryOverride[] WritablePage(int number)
    {
        if (_pages[number] is not { } page)
        {
            _pageCount++;
            return _pages[number] = new ExpiryOverride[PageLength];
        }

        if (page != _shared?._pages[number]) return page;
        _replacedPageCount++;
        return _pages[number] = [.. page];
    }
}
