using System.Net.Sockets;
using System.Text;
using AkkaKv.Core;
using AkkaKv.Gateway.Health;
using AkkaKv.Hosting;
using AkkaKv.Resp;
using AkkaKv.Server.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Server.Http;

/// <summary>
/// The HTTP endpoints: <c>/healthz</c> (no restart is needed), <c>/readyz</c> (linearizable reads and writes are being served),
/// <c>/primaryz</c> (a proxy should send all clients here), <c>/metrics</c> (Prometheus), and the status page at <c>/</c> with its JSON
/// routes. The first four reveal no keys or values and are public. Every other route, including any future one, requires a login.
/// </summary>
internal sealed class HttpEndpoints(KeyValueStore store, RecentEvents events, ClusterStatus cluster, KeyBrowser keys)
{
    private const long RequestBytesMax = 1024 * 1024;
    private const string Plain = "text/plain; charset=utf-8";
    private const string Json = "application/json";

    private readonly ResponseCache _cluster = new(cluster.GetAsync);
    private readonly ResponseCache _shards = new(authorization => DeploymentStatus.QueryAsync(store, authorization));

    /// <returns>The running application, or null if HTTP is disabled.</returns>
    /// <exception cref="IOException">The port is in use, or the address does not belong to this machine.</exception>
    public static async Task<WebApplication?> StartAsync(KeyValueStore store, RecentEvents events, ILoggerFactory loggers)
    {
        var self = store.Options.Self;
        if (self.HttpPort == 0)
            return null;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var connections = new HttpConnectionLimit(store.Gateway);
        builder.WebHost.UseKestrelCore();
        builder.Services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(new HttpTransport(loggers));
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = RequestBytesMax;
            kestrel.Listen(
                self.ResolveEndpoint(self.HttpPort),
                listener => listener.Use(next => connection => connections.ServeAsync(connection, next)));
        });
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton<IHostLifetime, NoSignalLifetime>();
        // Registered as services, so that the host disposes them.
        builder.Services.AddSingleton(_ => new ClusterStatus(store, events));
        builder.Services.AddSingleton(_ => new KeyBrowser(store));

        var app = builder.Build();
        var endpoints = new HttpEndpoints(
            store, events, app.Services.GetRequiredService<ClusterStatus>(), app.Services.GetRequiredService<KeyBrowser>());
        app.Run(endpoints.HandleAsync);
        try
        {
            await app.StartAsync().ConfigureAwait(false);
            return app;
        }
        catch (Exception e) when (e.GetBaseException() is SocketException problem)
        {
            await app.DisposeAsync().ConfigureAwait(false);
            throw new IOException(
                $"The HTTP port {self.HttpAddress} cannot be used: {problem.Message}", e);
        }
    }

    private async Task HandleAsync(HttpContext context)
    {
        var (status, type, text) = await HandleAsync(context.Request).ConfigureAwait(false);
        var response = context.Response;
        response.StatusCode = status;
        response.ContentType = type;
        response.Headers.CacheControl = "no-store";
        response.Headers.ContentSecurityPolicy = "default-src 'self'; img-src data:; frame-ancestors 'none'";
        if (status == StatusCodes.Status401Unauthorized)
            response.Headers.WWWAuthenticate = HttpLogin.Challenge;
        await response.WriteAsync(text).ConfigureAwait(false);
    }

    private async Task<(int Status, string Type, string Text)> HandleAsync(HttpRequest request)
    {
        switch (request.Path.Value)
        {
            case "/healthz" when Liveness.ReasonToRestart(Liveness.LongestStall(store.View, store.Gateway)) is { } reason:
                return (StatusCodes.Status503ServiceUnavailable, Plain, $"restart this server: {reason}\n");
            case "/healthz":
                return (StatusCodes.Status200OK, Plain, "ok\n");
            case "/readyz":
                return DescribeReadiness(store.View.Status);
            case "/primaryz" when store.Gateway.Gateway is { Topology.IsPrimary: true }:
                return (StatusCodes.Status200OK, Plain, "primary\n");
            case "/primaryz":
                return (StatusCodes.Status503ServiceUnavailable, Plain, "not the primary: another server is, or this one is not ready\n");
            case "/metrics":
                return (StatusCodes.Status200OK, "text/plain; version=0.0.4; charset=utf-8", PrometheusWriter.Write(store));
            case var _ when !await IsLoggedInAsync(request).ConfigureAwait(false):
                var hint = store.View.Status.Ready ? "" : ". This server is not ready, and may know only an earlier password";
                return (StatusCodes.Status401Unauthorized, Plain, $"authentication required: log in with a user name and password{hint}\n");
            case "/":
                return (StatusCodes.Status200OK, "text/html; charset=utf-8", ReadResource("page.html"));
            case "/page.css":
                return (StatusCodes.Status200OK, "text/css; charset=utf-8", ReadResource("page.css"));
            case "/page.js" or "/indexes.js":
                return (StatusCodes.Status200OK, "text/javascript; charset=utf-8", ReadResource(request.Path.Value[1..]));
            case "/status":
                return (StatusCodes.Status200OK, Json, ServerStatus.Create(store, events, request.Headers.Authorization).ToJsonString());
            case "/cluster":
                return (StatusCodes.Status200OK, Json, await _cluster.GetAsync($"{request.Headers.Authorization}").ConfigureAwait(false));
            case "/shards":
                return (StatusCodes.Status200OK, Json, await _shards.GetAsync($"{request.Headers.Authorization}").ConfigureAwait(false));
            case "/keys" when HttpMethods.IsPost(request.Method):
                var (status, body) = await keys.HandleAsync(request).ConfigureAwait(false);
                return (status, Json, body);
            default:
                return (StatusCodes.Status404NotFound, Plain, "not found\n");
        }
    }

    /// <summary>A full store stays ready, because its clients must still be able to read and to delete.</summary>
    private (int Status, string Type, string Text) DescribeReadiness(ReplicaStatus status)
    {
        if (!status.Ready)
        {
            var cause = Readiness.Explain(status, Liveness.LongestStall(store.View, store.Gateway));
            return (StatusCodes.Status503ServiceUnavailable, Plain, $"not ready: {cause}\n");
        }

        var condition = ClusterCondition.SeenBy(status, store.Gateway.Gateway);
        return (StatusCodes.Status200OK, Plain, condition.Serves ? "ready\n" : $"ready\n{condition}\n");
    }

    /// <summary>All routes count as diagnostic (rule R36): keys are read through a client connection, which is checked again.</summary>
    private async Task<bool> IsLoggedInAsync(HttpRequest request) =>
        (store.Gateway.Gateway is not { } gateway || await gateway.UsersMonitor.AdmitAsync(isDiagnostic: true).ConfigureAwait(false))
        && HttpLogin.Allows(store.Users, request.Headers.Authorization);

    private static string ReadResource(string name) =>
        BoundedText.Read(typeof(HttpEndpoints).Assembly.GetManifestResourceStream(name)!, Encoding.UTF8).Text;
}
