using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.Serialization;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Actors;

/// <summary>Encodes the messages about rosters, in the notation of <see cref="PeerMessageCodec"/>.</summary>
internal static class MembershipCodec
{
    /// <summary>The id, the voter flag and the length of the address.</summary>
    private const int MemberBytesMin = 9;

    /// <summary>The longest host name, with a port.</summary>
    private const int ClaimantLengthMax = 260;

    public static void Write(WireWriter writer, Message message)
    {
        switch (message)
        {
            case Message.AnnounceRoster m:
                writer.Guid(m.Cluster.Value).Block(RosterCodec.Encode(m.Roster));
                break;
            case Message.ClaimMember m:
                writer.Block(Encoding.UTF8.GetBytes(m.Claimant)).Guid(m.Cluster.Value).Bool(m.IsProven).UInt64(m.Configuration)
                    .Bool(m.IsConfirmed);
                break;
            case Message.ChangeRoster { Change: var change }:
                writer.Int64(change.Version).Int32(change.Members.Length);
                foreach (var member in change.Members)
                    writer.Int32(member.Id).Bool(member.IsVoter).Block(Encoding.UTF8.GetBytes(member.Address));
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <returns>Null for another kind of message.</returns>
    public static Message? Read(ref WireReader reader, Epoch epoch, MessageKind kind) => kind switch
    {
        MessageKind.AnnounceRoster => new Message.AnnounceRoster(
            epoch, new ClusterId(reader.Guid()),
            RosterCodec.Decode(reader.Block().Span) ?? throw new SerializationException("The roster is malformed.")),
        MessageKind.ChangeRoster => new Message.ChangeRoster(epoch, new MembershipChange(reader.Int64(), ReadMembers(ref reader))),
        MessageKind.ClaimMember => new Message.ClaimMember(
            epoch, ReadClaimant(ref reader), new ClusterId(reader.Guid()), reader.Bool(), reader.UInt64(), reader.Bool()),
        _ => null,
    };

    /// <summary>The address appears in logs, in error replies and in the origin file, so one that could break a line is dropped.</summary>
    private static string ReadClaimant(ref WireReader reader) =>
        BoundedText.Name(reader.Block().Span) is { Length: <= ClaimantLengthMax } text && ClaimFormat.IsOneWord(text) ? text : "";

    private static ImmutableArray<DesiredMember> ReadMembers(ref WireReader reader)
    {
        var members = ImmutableArray.CreateBuilder<DesiredMember>(reader.Count(MemberBytesMin));
        while (members.Count < members.Capacity)
        {
            var (id, isVoter) = (reader.Int32(), reader.Bool());
            members.Add(new DesiredMember(id, BoundedText.Name(reader.Block().Span), isVoter));
        }

        return members.MoveToImmutable();
    }
}
