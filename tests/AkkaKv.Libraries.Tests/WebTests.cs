using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests the state that several instances of an ASP.NET Core application share.</summary>
public sealed class WebTests(ClusterFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Output_caching() => PlayAsync(async () =>
    {
        var made = 0;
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

        Task<string> PageAsync(WebApplication of) => http.GetStringAsync(new Uri($"{of.Urls.First()}/news"));

        void Add(IServiceCollection services)
        {
            services.AddStackExchangeRedisOutputCache(options => options.Configuration = Configuration);
            services.AddOutputCache(options => options.AddPolicy("news", policy => policy.Tag("news").SetVaryByHost(false)));
        }

        void Use(WebApplication web)
        {
            web.UseOutputCache();
            web.MapGet("/news", () => $"page {Interlocked.Increment(ref made)}").CacheOutput("news");
        }
    });

    [Fact]
    public Task SignalR() => PlayAsync(async () =>
    {
        await using var application = await StartAsync(Add, static web => web.MapHub<Room>("/room"));
        await using var another = await StartAsync(Add, static web => web.MapHub<Room>("/room"));
        await using var speaker = await EnterAsync(application);
        await using var listener = await EnterAsync(another);
        var heard = "";
        using var hearing = listener.On<string>("heard", words => heard = words);

        await UntilHeardAsync("hello");
        await KillServerAsync();
        await UntilHeardAsync("still there?");

        Task UntilHeardAsync(string words) => UntilAsync(async () =>
        {
            await speaker.InvokeAsync(nameof(Room.Say), words);
            return heard == words;
        });

        static void Add(IServiceCollection services) => services.AddSignalR().AddStackExchangeRedis(Configuration);

        static async Task<HubConnection> EnterAsync(WebApplication application)
        {
            var connection = new HubConnectionBuilder().WithUrl($"{application.Urls.First()}/room").Build();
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

public sealed class Room : Hub
{
    public override Task OnConnectedAsync() => Groups.AddToGroupAsync(Context.ConnectionId, nameof(Room));

    public Task Say(string words) => Clients.Group(nameof(Room)).SendAsync("heard", words);
}
