// A web application that embeds AkkaKv, so it needs no separate server. Three instances replicate the same keys.
//
//   dotnet run --project src/AkkaKv.Sample -- hocon/cluster.conf 1        (and 2 and 3 in other terminals)
//   curl -X PUT -d blue http://127.0.0.1:8001/color
//   curl http://127.0.0.1:8003/color
//   curl -N http://127.0.0.1:8002/color/changes
//
// Redis clients can also connect, for example redis-cli -p 7001.

using System.Globalization;
using System.Text;
using Akka.Hosting;
using AkkaKv.Hosting;
using AkkaKv.Hosting.Configuration;

var options = SettingsReader.Read(args[0]).For(int.Parse(args[1], CultureInfo.InvariantCulture));
var builder = WebApplication.CreateBuilder();
builder.WebHost.UseUrls($"http://{options.Self.HttpAddress}");
builder.Services.AddAkka("sample", akka => akka.WithKeyValueStore(options, onFatal: _ => Environment.ExitCode = 1));
builder.Services.AddKeyValueStore();

var app = builder.Build();
app.MapHealthChecks("/healthz");

app.MapGet("/{key}", async (string key, IKeyValueStore store, CancellationToken stop) =>
    await store.GetAsync(key, stop) is { } value ? Results.Text(value) : Results.NotFound());

app.MapPut("/{key}", async (string key, HttpRequest request, IKeyValueStore store, CancellationToken stop) =>
{
    using var body = new MemoryStream();
    await request.Body.CopyToAsync(body, stop);
    await store.PutAsync(key, body.ToArray(), cancellation: stop);
});

app.MapGet("/{key}/changes", async (string key, HttpResponse response, IKeyValueStore store, CancellationToken stop) =>
{
    await foreach (var value in store.WatchAsync(key, stop))
    {
        await response.WriteAsync($"{(value is null ? "(none)" : Encoding.UTF8.GetString(value))}\n", stop);
        await response.Body.FlushAsync(stop);
    }
});

app.Run();
