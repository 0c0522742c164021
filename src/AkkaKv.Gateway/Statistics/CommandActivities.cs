using System.Diagnostics;
using AkkaKv.Core;
using AkkaKv.Gateway.Sessions;

namespace AkkaKv.Gateway.Statistics;

/// <summary>
/// Traces client commands as .NET activities (OpenTelemetry spans): one per command or per group of pipelined commands, with a child for
/// each stage of a write. Activities are created after the command completes, and only while a listener is attached.
/// </summary>
internal static class CommandActivities
{
    /// <summary>The name of the activity source for this server's TCP clients.</summary>
    public const string SourceName = "AkkaKv.Clients";

    private static readonly ActivitySource Source = new(SourceName);

    /// <summary>True if a listener is attached.</summary>
    public static bool HasListeners => Source.HasListeners();

    /// <summary>Adds the stages of a write as children of the current activity.</summary>
    /// <param name="source">The source of the current activity.</param>
    /// <param name="times">The timings of the write.</param>
    /// <param name="repliedAt">When the command completed.</param>
    public static void AddStages(ActivitySource source, EntryTimes times, DateTime repliedAt)
    {
        if (Activity.Current is not { IsAllDataRequested: true } command)
            return;
        var received = repliedAt - times.Received;
        var committed = repliedAt - times.Committed;
        Add("queue", command.StartTimeUtc, received);
        Add("replicate", received, committed);
        if (times.Durable is { } durable)
            Add("sync", received, repliedAt - durable);
        Add("apply", committed, repliedAt);

        void Add(string name, DateTime start, DateTime end)
        {
            using var stage = source.StartActivity(name, ActivityKind.Internal, parentContext: default, startTime: start);
            stage?.SetEndTime(end);
        }
    }

    /// <summary>Emits the activity of completed commands.</summary>
    /// <param name="name">The name of the command or pipeline.</param>
    /// <param name="count">The number of commands that completed together.</param>
    /// <param name="error">The prefix of the first error reply; null if there was none.</param>
    /// <param name="elapsed">The time since execution began.</param>
    /// <param name="client">The client that sent the commands.</param>
    /// <param name="write">The timings of a write; null for a read.</param>
    internal static void Add(
        string name, int count, string? error, TimeSpan elapsed, ClientState client, (EntryTimes Times, long RepliedAt)? write)
    {
        var now = DateTime.UtcNow;
        using var command = Source.StartActivity(
            name, ActivityKind.Server, parentContext: default, startTime: now - elapsed);
        if (command is not { IsAllDataRequested: true })
            return;

        command.SetTag("db.system.name", "akkakv").SetTag("db.operation.name", name).SetTag("db.namespace", $"{client.Database}")
            .SetTag("client.address", client.Address);
        if (count > 1)
            command.SetTag("db.operation.batch.size", count);
        if (error is not null)
            command.SetTag("db.response.status_code", error).SetTag("error.type", error).SetStatus(ActivityStatusCode.Error);
        if (write is { } timings)
            AddStages(Source, timings.Times, now - Stopwatch.GetElapsedTime(timings.RepliedAt));
        command.SetEndTime(now);
    }
}
