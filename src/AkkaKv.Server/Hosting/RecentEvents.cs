using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Hosting;

/// <summary>One line of the server's log.</summary>
/// <param name="Time">The time in UTC.</param>
internal readonly record struct LoggedEvent(DateTime Time, LogLevel Level, string Text);

/// <summary>Retains the last lines of the server's log for the status page.</summary>
internal sealed class RecentEvents : ILoggerProvider, ILogger
{
    private const int EventsMax = 60;
    private const int LengthMax = 400;

    private readonly Queue<LoggedEvent> _events = new();

    /// <summary>The retained events, oldest first.</summary>
    public IReadOnlyList<LoggedEvent> All
    {
        get
        {
            lock (_events)
                return [.. _events];
        }
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var text = formatter(state, exception);
        lock (_events)
        {
            if (_events.Count == EventsMax)
                _events.Dequeue();
            _events.Enqueue(new LoggedEvent(DateTime.UtcNow, logLevel, text.Length > LengthMax ? text[..LengthMax] + "..." : text));
        }
    }

    public void Dispose()
    {
        // The provider holds no resources.
    }
}
