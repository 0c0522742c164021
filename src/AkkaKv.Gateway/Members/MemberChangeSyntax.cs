using System.Globalization;
using AkkaKv.Core.Replication;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Members;

/// <summary>Converts between a <see cref="MembershipChange"/> and the arguments of MEMBER CHANGE.</summary>
internal static class MemberChangeSyntax
{
    public const string Line = "MEMBER|CHANGE version id role address [id role address ...]";

    private const int FirstMember = 3;
    private const int ArgumentsPerMember = 3;

    /// <summary>Returns the arguments that follow MEMBER.</summary>
    public static string[] Format(MembershipChange change) =>
    [
        "CHANGE", change.Version.ToString(CultureInfo.InvariantCulture),
        .. change.Members.SelectMany(static member => (string[])
            [member.Id.ToString(CultureInfo.InvariantCulture), member.IsVoter ? "VOTER" : "READ_REPLICA", member.Address]),
    ];

    /// <summary>Returns the change that a request names; null if the request is invalid whatever the roster is.</summary>
    public static MembershipChange? Parse(RequestArguments arguments, out string? problem)
    {
        var (count, rest) = Math.DivRem(arguments.Count - FirstMember, ArgumentsPerMember);
        var isVersion = RespNumber.TryParse(arguments[2], out var version) && version >= 0;
        problem = !isVersion ? $"invalid roster version '{BoundedText.Quote(arguments[2])}'"
            : rest != 0 ? "each server needs an id, a role and an address"
            : count > MembershipChange.MembersMax ? $"a cluster has at most {MembershipChange.MembersMax} servers, but {count} are listed"
            : null;
        var members = new List<DesiredMember>();
        for (var i = FirstMember; i < arguments.Count && problem is null; i += ArgumentsPerMember)
        {
            var isVoter = arguments.Is(i + 1, "VOTER"u8);
            if (!RespNumber.TryParse(arguments[i], out var id) || id is < 1 or > byte.MaxValue)
                problem = $"server id '{BoundedText.Quote(arguments[i])}' is not between 1 and {byte.MaxValue}";
            else if (!isVoter && !arguments.Is(i + 1, "READ_REPLICA"u8))
                problem = $"the role of server {id} must be VOTER or READ_REPLICA";
            else if (arguments[i + 2].Length > MembershipChange.AddressBytesMax)
                problem = $"the address of server {id} is longer than {MembershipChange.AddressBytesMax} bytes";
            else
                members.Add(new DesiredMember((int)id, BoundedText.Utf8(arguments[i + 2], MembershipChange.AddressBytesMax), isVoter));
        }

        var change = new MembershipChange(version, [.. members]);
        problem ??= change.FindInvalidList();
        return problem is null ? change : null;
    }
}
