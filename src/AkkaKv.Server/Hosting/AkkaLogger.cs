using System.Runtime.InteropServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting.Logging;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace AkkaKv.Server.Hosting;

/// <summary>
/// Forwards Akka.NET's log events to Microsoft.Extensions.Logging, with the source class as the category, so that <see cref="ServerLog"/>
/// can filter them. Akka.Hosting's own logger uses one category for all events.
/// </summary>
internal sealed class AkkaLogger : ReceiveActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    /// <summary>
    /// The number of lines that one Akka.NET class may log per minute. Akka.NET logs a stack trace for every connection that sends garbage,
    /// so anyone who reaches the cluster port could otherwise fill the disk.
    /// </summary>
    public const int LinesPerMinuteMax = 20;

    private readonly ILoggerFactory _loggers = Context.System.Settings.Setup.Get<LoggerFactorySetup>().Value.LoggerFactory;
    private readonly Dictionary<Type, int> _lines = [];
    private DateTime _minuteStart;

    public AkkaLogger()
    {
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<LogEvent>(logEvent =>
        {
            var (log, level) = (_loggers.CreateLogger(logEvent.LogClass), LevelOf(logEvent));
            if (!log.IsEnabled(level) || IsConnectionEvent(logEvent))
                return;

            var lines = Count(logEvent);
            if (lines <= LinesPerMinuteMax)
                log.Log(level, logEvent.Cause, "{Message}", logEvent.Message);
            else if (lines == LinesPerMinuteMax + 1)
                log.LogWarning("More than {Max} lines in a minute; further lines are suppressed", LinesPerMinuteMax);
        });
    }

    /// <summary>Akka.Remote logs every closed connection as a failure with a stack trace, even after a graceful shutdown.</summary>
    private static bool IsConnectionEvent(LogEvent logEvent) => logEvent.Cause?.GetType().Namespace == "Akka.Remote";

    /// <summary>
    /// Counts an event, and returns its class's total for the current minute. Returns 0 for AkkaKv's own classes, which have no limit.
    /// </summary>
    private int Count(LogEvent logEvent)
    {
        if (logEvent.Timestamp - _minuteStart >= TimeSpan.FromMinutes(1))
        {
            _lines.Clear();
            _minuteStart = logEvent.Timestamp;
        }

        var isFromAkka = logEvent.LogClass.FullName!.StartsWith("Akka.", StringComparison.Ordinal);
        return isFromAkka ? ++CollectionsMarshal.GetValueRefOrAddDefault(_lines, logEvent.LogClass, out _) : 0;
    }

    private static LogLevel LevelOf(LogEvent logEvent) => logEvent.LogLevel() switch
    {
        Akka.Event.LogLevel.DebugLevel => LogLevel.Debug,
        Akka.Event.LogLevel.InfoLevel => LogLevel.Information,
        Akka.Event.LogLevel.WarningLevel => LogLevel.Warning,
        _ => LogLevel.Error,
    };
}
