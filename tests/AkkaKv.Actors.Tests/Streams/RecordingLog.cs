using System.Collections.Concurrent;
using Akka.Event;

namespace AkkaKv.Actors.Tests.Streams;

/// <summary>A logger that records its lines for assertions.</summary>
internal sealed class RecordingLog() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
{
    private readonly ConcurrentQueue<string> _lines = new();

    public string[] Lines => [.. _lines];

    public override bool IsDebugEnabled => true;

    public override bool IsInfoEnabled => true;

    public override bool IsWarningEnabled => true;

    public override bool IsErrorEnabled => true;

    protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause) =>
        _lines.Enqueue($"{message} {cause}".TrimEnd());
}
