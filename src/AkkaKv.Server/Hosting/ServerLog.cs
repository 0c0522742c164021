using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace AkkaKv.Server.Hosting;

/// <summary>Configures logging: one line per event with a UTC timestamp, to standard output and to the status page.</summary>
internal static class ServerLog
{
    public static void Configure(ILoggingBuilder logging, RecentEvents events)
    {
        logging.ClearProviders();
        logging.SetMinimumLevel(LogLevel.Information);
        // The framework's startup and shutdown messages are noise to an operator.
        logging.AddFilter("Microsoft", LogLevel.Warning);
        // At any other level ASP.NET Core traces each request.
        logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        // Akka.NET's membership messages are noise too. The replica and the leader log what an unreachable peer means for the store.
        logging.AddFilter("Akka", LogLevel.Error);
        logging.AddFilter("Akka.Remote.Transport.ProtocolStateActor", LogLevel.None);
        logging.AddFilter("AkkaKv", LogLevel.Information);
        // A startup failure is reported once, in one line. These categories would repeat it with a stack trace.
        logging.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None);
        logging.AddFilter("Akka.Hosting.AkkaHostedService", LogLevel.None);
        logging.AddProvider(events);
        logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.UseUtcTimestamp = true;
            console.TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ ";
            console.ColorBehavior = LoggerColorBehavior.Disabled;
        });
    }
}
