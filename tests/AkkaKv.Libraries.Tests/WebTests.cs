using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests the state that several instances of an ASP.NET Core application share.</summary>
public sealed class WebTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Output_caching() => RunScenarioAsync(async () =>
    {
        var rendered = 0;
        await using var application = await StartAsync(Add, Use);
        await using var another = await StartAsync(Add, Use);
        using var http = new HttpClient();

        await UntilSharedAsync();
        await KillServerAsync();
        await UntilSharedAsync();

        var page = await PageAsync(application);
        await UntilAsync(async () =>
        {
            // Eviction returns before the pages are deleted.
            await another.Services.GetRequiredService<IOutputCacheStore>().EvictByTagAsync("news", default);
            return await PageAsync(application) != page;
        });

        // While the store is unavailable, each application renders its own pages.
        Task UntilSharedAsync() => UntilAsync(async () => await PageAsync(application) == await PageAsync(another));

        Task<string> PageAsync(WebApplication host) => http.GetStringAsync(new Uri($"{host.Urls.First()}/news"));

        void Add(IServiceCollection services)
        {
            services.AddStackExchangeRedisOutputCache(options => options.Configuration = Configuration);
            services.AddOutputCache(options => options.AddPolicy("news", policy => policy.Tag("news").SetVaryByHost(false)));
        }

        void Use(WebApplication web)
        {
            web.UseOutputCache();
            web.MapGet("/news", () => $"page {Interlocked.Increment(ref rendered)}").CacheOutput("news");
        }
    });

    [Fact]
    public Task SignalR() => RunScenarioAsync(async () =>
    {
        await using var application = await StartAsync(Add, static web => web.MapHub<ChatHub>("/chat"));
        await using var another = await StartAsync(Add, static web => web.MapHub<ChatHub>("/chat"));
        await using var sender = await JoinAsync(application);
        await using var receiver = await JoinAsync(another);
        var received = "";
        using var subscription = receiver.On<string>("message", message => received = message);

        await UntilReceivedAsync("hello");
        await KillServerAsync();
        await UntilReceivedAsync("still there?");

        Task UntilReceivedAsync(string message) => UntilAsync(async () =>
        {
            await sender.InvokeAsync(nameof(ChatHub.Broadcast), message);
            return received == message;
        });

        static void Add(IServiceCollection services) => services.AddSignalR().AddStackExchangeRedis(Configuration);

        static async Task<HubConnection> JoinAsync(WebApplication application)
        {
            var connection = new HubConnectionBuilder().WithUrl($"{application.Urls.First()}/chat").Build();
            await connection.StartAsync();
            return connection;
        }
    });

    private static async Task<WebApplication> StartAsync(Action<IServiceCollection> add, Action<WebApplication> use)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        add(builder.Services);
        var application = builder.Build();
        application.Urls.Add("http://127.0.0.1:0");
        use(application);
        await application.StartAsync();
        return application;
    }
}

public sealed class ChatHub : Hub
{
    public override Task OnConnectedAsync() => Groups.AddToGroupAsync(Context.ConnectionId, nameof(ChatHub));

    public Task Broadcast(string message) => Clients.Group(nameof(ChatHub)).SendAsync("message", message);
}
