using AkkaKv.Core.Operations.Server;

namespace AkkaKv.Core.State;

/// <summary>How far the commands of a logged request have got. Sessions store only the results, which therefore encode this.</summary>
internal enum RequestProgress
{
    /// <summary>No command has run, as when earlier requests have used up the entry's budget. The request may be submitted again.</summary>
    NotStarted,

    /// <summary>The results are the replies of the first commands, or of all.</summary>
    Replied,

    /// <summary>The command after the last reply has had no effect, and must be submitted as a large command (rule R27).</summary>
    StoppedAtLargeCommand,
}

internal static class RequestResults
{
    public static RequestProgress ProgressOf(ReadOnlySpan<byte> results) => results switch
    {
        [] => RequestProgress.NotStarted,
        [.., LargeCommand.Mark] => RequestProgress.StoppedAtLargeCommand,
        _ => RequestProgress.Replied,
    };
}
