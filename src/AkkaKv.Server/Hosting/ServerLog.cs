using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace AkkaKv.Server.Hosting;

/// <summary>How the server logs: one line an event, with the time in UTC, to standard output; the status page has the last ones.</summary>
internal static class ServerLog
{
    public static void Configure(ILoggingBuilder logging, RecentEvents events)
    {
        logging.ClearProviders();
        logging.SetMinimumLevel(LogLevel.Information);
        // The framework's own coming and going is no event of this server.
        logging.AddFilter("Microsoft", LogLevel.Warning);
        logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None); // At any other level it traces each request.
        // Nor is the engine's, nor a peer that is not there: what it means for the store, the replica and the leader say themselves.
        logging.AddFilter("Akka", LogLevel.Error);
        logging.AddFilter("Akka.Remote.Transport.ProtocolStateActor", LogLevel.None);
        logging.AddFilter("AkkaKv", LogLevel.Information);
        // Why a server does not start is said once, in a line: these say it too, each with a page of stack trace.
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
