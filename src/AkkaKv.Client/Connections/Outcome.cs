using System.Net;
using System.Text.RegularExpressions;
using AkkaKv.Hosting;
using AkkaKv.Resp;

namespace AkkaKv.Client;

/// <summary>What became of one attempt to execute a command at one server.</summary>
internal abstract partial record Outcome
{
    /// <summary>True if another server might have served the command.</summary>
    public bool IsFailureOfServer => this is NotExecuted or Unknown;

    /// <summary>Matches the text with which StackExchange.Redis replaces the error MOVED.</summary>
    [GeneratedRegex(@"^Key has MOVED to Endpoint (?:\w+/)?(?<address>\S+) and hashslot (?<slot>[0-9]{1,5})\b")]
    private static partial Regex RewordedRedirection { get; }

    /// <summary>Classifies an error reply.</summary>
    public static Outcome OfError(string error, Request request)
    {
        if (RedirectionIn(error) is { } redirection && Topology.ParseAddress(redirection.Address) is { } target)
            return new Moved(redirection.Slot, target);

        var kind = request.IsScript && !request.IsRepeatable ? ScriptErrors.KindOf(error) : ErrorReplies.KindOf(error);
        return kind switch
        {
            ErrorKind.Transient or ErrorKind.ClusterDown => new NotExecuted(error),
            ErrorKind.Uncertain => new Unknown(error),
            _ => new Rejected(error),
        };
    }

    private static Redirection? RedirectionIn(string error) =>
        RewordedRedirection.Match(error) is { Success: true } match ? Redirection.Parse(match.Result("MOVED ${slot} ${address}")) : null;

    public sealed record Replied(CommandReply Reply) : Outcome;

    /// <summary>The command has failed, and would at any server.</summary>
    public sealed record Rejected(string Error) : Outcome;

    /// <summary>The command was not executed, because its slot is in the shard of another server.</summary>
    public sealed record Moved(int Slot, EndPoint Target) : Outcome;

    /// <summary>The command was not sent, or the server has replied that it was not executed.</summary>
    /// <param name="IsLoginRefused">True if the password or a certificate was not accepted.</param>
    public sealed record NotExecuted(string Cause, bool IsLoginRefused = false) : Outcome;

    /// <summary>The command may have been executed, or may still be.</summary>
    /// <param name="Error">An error with the prefix UNCERTAIN.</param>
    public sealed record Unknown(string Error) : Outcome;
}
