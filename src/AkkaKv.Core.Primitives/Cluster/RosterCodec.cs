using System.Collections.Immutable;
using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Core;

/// <summary>
/// The encoding of a roster in barriers, snapshots and messages, little-endian:
/// <code>
/// format u8 (1) | version i64 | old, new and target voters, leaving: u32 each | last ordinal u8 | members | former members
/// members = count u8, then for each: ordinal u8 | id u8 | address (length in 7-bit groups, UTF-8)
/// </code>
/// </summary>
internal static class RosterCodec
{
    private const byte Format = 1;

    /// <summary>Far above the length of any address that a change of members accepts.</summary>
    private const int AddressBytesMax = 64 * 1024;

    public static byte[] Encode(Roster roster)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes, Encoding.UTF8);
        writer.Write(Format);
        writer.Write(roster.Version);
        foreach (var set in (ReadOnlySpan<ReplicaSet>)[roster.Quorum.Old, roster.Quorum.New, roster.TargetVoters, roster.Leaving])
            writer.Write(set.Bits);
        writer.Write(roster.LastOrdinal.Ordinal);
        Write(writer, roster.Members);
        Write(writer, roster.Former);
        return bytes.ToArray();
    }

    /// <summary>Decodes the result of <see cref="Encode"/>. Returns null for any other bytes.</summary>
    public static Roster? Decode(ReadOnlySpan<byte> bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes.ToArray()), Encoding.UTF8);
        try
        {
            if (reader.ReadByte() != Format) return null;
            var roster = new Roster
            {
                Version = reader.ReadInt64(),
                Quorum = new Quorum(new ReplicaSet(reader.ReadUInt32()), new ReplicaSet(reader.ReadUInt32())),
                TargetVoters = new ReplicaSet(reader.ReadUInt32()),
                Leaving = new ReplicaSet(reader.ReadUInt32()),
                LastOrdinal = new ReplicaId(reader.ReadByte()),
                Members = ReadMembers(reader),
                Former = ReadMembers(reader),
            };
            return reader.BaseStream.Position == bytes.Length && IsWellFormed(roster) ? roster : null;
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            return null;
        }
    }

    private static void Write(BinaryWriter writer, ImmutableArray<RosterMember> members)
    {
        writer.Write((byte)members.Length);
        foreach (var member in members)
        {
            writer.Write(member.Ordinal.Ordinal);
            writer.Write((byte)member.Id);
            writer.Write(member.Address);
        }
    }

    private static ImmutableArray<RosterMember> ReadMembers(BinaryReader reader) =>
    [
        .. Enumerable.Range(0, reader.ReadByte())
            .Select(_ => new RosterMember(new ReplicaId(reader.ReadByte()), reader.ReadByte(), ReadAddress(reader))),
    ];

    private static string ReadAddress(BinaryReader reader) =>
        reader.Read7BitEncodedInt() is >= 0 and <= AddressBytesMax and var length && reader.ReadBytes(length) is var bytes
        && bytes.Length == length
            ? BoundedText.Utf8(bytes, AddressBytesMax)
            : throw new FormatException("The address is cut off or too long.");

    private static bool IsWellFormed(Roster roster)
    {
        var ordinals = roster.Members.Concat(roster.Former).Select(static member => member.Ordinal).ToList();
        return roster.IsLogged && ordinals.Append(roster.LastOrdinal).All(static ordinal => ordinal.Ordinal < Limits.ReplicasMax)
            && ReplicaSet.Of(ordinals).Count == ordinals.Count
            && !roster.Quorum.Old.IsEmpty && !roster.Quorum.New.IsEmpty && !roster.TargetVoters.IsEmpty
            && roster.Ordinals.Contains(roster.Voters | roster.TargetVoters | roster.Leaving);
    }
}
