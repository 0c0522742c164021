using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;

namespace AkkaKv.Testing;

/// <summary>Writes the log of an actor system to a <see cref="KeptLog"/>, which a failed test keeps.</summary>
internal sealed class TestLogger : UntypedActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private const string Setting = "test-log";

    /// <summary>The logs whose loggers have not started. An actor does not run in the scope of its test, so it cannot create one.</summary>
    private static readonly ConcurrentDictionary<string, KeptLog> Waiting = [];

    private readonly KeptLog? _log = Waiting.TryRemove(Context.System.Settings.Config.GetString(Setting), out var log) ? log : null;

    /// <summary>Creates a log, and returns the settings that make one actor system write to it.</summary>
    public static string HoconFor(string name)
    {
        var id = $"{Guid.NewGuid()}";
        Waiting[id] = new KeptLog(name);
        return $$"""
            akka { loggers = ["{{typeof(TestLogger).AssemblyQualifiedName}}"], loglevel = INFO, logger-startup-timeout = 2m }
            {{Setting}} = "{{id}}"
            """;
    }

    protected override void OnReceive(object message)
    {
        if (message is InitializeLogger)
            Sender.Tell(new LoggerInitialized());
        else
            _log?.Write($"{message}");
    }
}
