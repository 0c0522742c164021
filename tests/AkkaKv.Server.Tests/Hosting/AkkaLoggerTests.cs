using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting.Logging;
using Akka.Remote;
using AkkaKv.Actors;
using AkkaKv.Server.Hosting;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace AkkaKv.Server.Tests.Hosting;

public sealed class AkkaLoggerTests
{
    /// <summary>Akka.NET logs every connection that sends garbage, and an attacker can open thousands per second.</summary>
    [Fact]
    public async Task Akka_events_are_rate_limited_and_own_events_are_not()
    {
        var lines = new CapturingProvider();
        using var loggers = new LoggerFactory([lines]);
        using var system = ActorSystem.Create("AkkaKv", ActorSystemSetup.Create(
            new LoggerFactorySetup(loggers),
            BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(
                "akka.stdout-loglevel = OFF, akka.loggers = [\"AkkaKv.Server.Hosting.AkkaLogger, AkkaKv.Server\"]"))));

        for (var i = 0; i < 1000; i++)
            system.EventStream.Publish(new Error(null, "", typeof(RemoteSettings), "nonsense"));
        system.EventStream.Publish(new Error(null, "", typeof(KeyValueActor), "the disk is full"));

        var before = 0;
        while (await lines.NextAsync() != $"{typeof(KeyValueActor)}: the disk is full")
            before++;
        Assert.InRange(before, AkkaLogger.LinesPerMinuteMax, AkkaLogger.LinesPerMinuteMax + 10);
    }

    private sealed class CapturingProvider : ILoggerProvider
    {
        private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

        public Task<string> NextAsync() => _lines.Reader.ReadAsync().AsTask().WaitAsync(Wait.Timeout);

        public ILogger CreateLogger(string categoryName) => new CapturingLogger(categoryName, _lines.Writer);

        public void Dispose()
        {
        }
    }

    private sealed class CapturingLogger(string category, ChannelWriter<string> lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.TryWrite($"{category}: {formatter(state, exception)}");
    }
}
