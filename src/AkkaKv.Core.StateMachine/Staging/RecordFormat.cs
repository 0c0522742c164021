using System.Buffers;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Staging;

/// <summary>
/// The stream that fills a staging area. It is stored in logs, so a released kind of record never changes.
/// <code>
/// record     length u32 (little-endian, of kind and body), kind u8, body
///
/// Item       <see cref="ItemHeader"/>, then the value of a string, or the first fragment of a collection
/// Elements   the next fragment of the collection that the last Item began
/// Command    one write command, as <see cref="OperationWriter"/> encodes it
/// Library    name length, name, <see cref="Operations.Scripts.LibraryRecord"/>; from feature level 6
/// Patch      <see cref="ItemHeader"/> with the new expiry and no counts, <see cref="PatchEdit"/>...; from feature level 6
/// Index      name length, name, value of a field of the <see cref="IDerivedDefinitions"/>; from feature level 6
///
/// fragment   (key length, value length, key, value)...
/// </code>
/// Elements have the encoding and order that they have in a snapshot (<see cref="SnapshotFormat"/>): first those of the collection, then
/// its auxiliary elements (field expiries, stream metadata and groups). One fragment holds elements of one of these two sections.
/// </summary>
internal static class RecordFormat
{
    public const int LengthBytes = sizeof(uint);

    /// <summary>The most elements or edits in one record. It is applied as a whole, and this many take a few milliseconds.</summary>
    public const int FragmentElementsMax = 4096;

    /// <summary>The fixed cost of a record, in addition to its bytes and elements, in the units of <see cref="EntryBudget"/>.</summary>
    public const int RecordCost = 256;

    /// <summary>
    /// Returns the maximum record length. Below level 6 it fits any element that one command could carry, and from then on any that a
    /// script could build.
    /// </summary>
    public static int RecordBytesMaxAt(Features features) =>
        (features.LoadsAnyItem ? Limits.CommandMemoryBytesMax : Limits.UploadBytesMax) + Limits.EntryBytesTarget;

    /// <summary>Reads a varint that is not negative and at most <paramref name="max"/>.</summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> source, out long value, long max = long.MaxValue)
    {
        var isRead = Varint.TryRead(ref source, out var bits);
        value = (long)bits;
        return isRead && bits <= (ulong)max;
    }
}

/// <summary>The kinds of record, see <see cref="RecordFormat"/>. The numbers are stored in logs.</summary>
internal enum RecordKind : byte
{
    Item = 1,
    Elements = 2,
    Command = 3,
    Library = 4,
    Patch = 5,
    Index = 6,
}

/// <summary>Describes a staged key. Its encoding is one varint for each number, then the length and the bytes of the key.</summary>
/// <param name="Elements">The number of elements that are still to come; 0 for a string.</param>
/// <param name="Auxiliary">The number of auxiliary elements that are still to come after them.</param>
internal sealed record ItemHeader(int Database, DataType Type, long ExpireAt, long Elements, long Auxiliary, byte[] Key)
{
    public static ItemHeader? Read(scoped ref ReadOnlySpan<byte> source, Features features) =>
        RecordFormat.TryRead(ref source, out var database, Databases.SystemDatabase)
        && RecordFormat.TryRead(ref source, out var code, byte.MaxValue) && DataTypeTable.Find((ItemType)code, features) is { } type
        && RecordFormat.TryRead(ref source, out var expireAt) && expireAt > 0
        && RecordFormat.TryRead(ref source, out var elements, int.MaxValue)
        && RecordFormat.TryRead(ref source, out var auxiliary, int.MaxValue)
        && Varint.TryReadBytes(ref source, out var key)
            ? new ItemHeader((int)database, type, expireAt, elements, auxiliary, key.ToArray())
            : null;

    public void WriteTo(IBufferWriter<byte> output)
    {
        foreach (var number in (ReadOnlySpan<long>)[Database, (long)Type.Code, ExpireAt, Elements, Auxiliary, Key.Length])
            output.WriteVarint(number);
        output.Write(Key);
    }
}
