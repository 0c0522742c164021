namespace AkkaKv.Resp;

/// <summary>
/// Classifies the error reply to a script that must not run twice. The prefix is not enough: a script may write, and then reply
/// <c>TRYAGAIN the order is locked</c>. RESP does not say who made an error, so a server's refusal is recognized by a reserved text too.
/// Released clients and servers rely on these texts, which therefore never change. The manual tells scripts not to use them.
/// </summary>
internal static class ScriptErrors
{
    private const string NotExecuted = "command was not executed";
    private const string SlotNotServed = "CLUSTERDOWN Hash slot not served";
    private const string Upgrading = "TRYAGAIN the cluster is being upgraded";

    /// <summary>Like <see cref="ErrorReplies.KindOf"/>, but reports that the script was not executed only if a server says so.</summary>
    public static ErrorKind KindOf(string error) => ErrorReplies.KindOf(error) switch
    {
        ErrorKind.Transient or ErrorKind.ClusterDown when !HasReservedText(error) => ErrorKind.Permanent,
        var kind => kind,
    };

    private static bool HasReservedText(string error) =>
        error.Contains(NotExecuted, StringComparison.Ordinal)
        || error.StartsWith(SlotNotServed, StringComparison.Ordinal)
        || error.StartsWith(Upgrading, StringComparison.Ordinal);
}
