using Akka.Event;

namespace AkkaKv.Server.Hosting;

/// <summary>Discards the shutdown messages that Akka.NET would print directly to standard output after its loggers have stopped.</summary>
internal sealed class SilentLogger : MinimalLogger
{
    /// <inheritdoc/>
    protected override void Log(object message)
    {
    }
}
