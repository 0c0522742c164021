using System.Diagnostics;

namespace AkkaKv.Hosting;

/// <summary>Traces the calls of the embedded and the remote store.</summary>
internal static class CallActivities
{
    public const string SourceName = "AkkaKv";

    public static ActivitySource Source { get; } = new(SourceName);

    /// <summary>Starts a child of the application's current activity; null without listeners.</summary>
    public static Activity? Start(string command)
    {
        var activity = Source.StartActivity(command.ToUpperInvariant(), ActivityKind.Client);
        return activity?.SetTag("db.system.name", "akkakv").SetTag("db.operation.name", activity.OperationName);
    }
}
