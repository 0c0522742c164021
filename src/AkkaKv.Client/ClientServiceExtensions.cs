using AkkaKv.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Client;

/// <summary>Adds a <see cref="KeyValueClient"/> to dependency injection.</summary>
public static class ClientServiceExtensions
{
    /// <summary>The name of the health check.</summary>
    public const string HealthCheck = "akkakv-client";

    /// <inheritdoc cref="AddKeyValueClient(IServiceCollection, KeyValueClientOptions)"/>
    public static IServiceCollection AddKeyValueClient(this IServiceCollection services, string connectionString) =>
        services.AddKeyValueClient(new KeyValueClientOptions { ConnectionString = connectionString });

    /// <summary>
    /// Registers one client as <see cref="IKeyValueStore"/> and as <see cref="KeyValueClient"/>, and adds the health check
    /// <see cref="HealthCheck"/>, which reads from every shard.
    /// </summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="InvalidOperationException">The services have a client already.</exception>
    public static IServiceCollection AddKeyValueClient(this IServiceCollection services, KeyValueClientOptions options)
    {
        options.Validate();
        if (services.Any(static service => service.ServiceType == typeof(KeyValueClient) && !service.IsKeyedService))
            throw new InvalidOperationException("The services have a KeyValueClient already. Register further ones as keyed services.");
        services.AddSingleton(provider =>
        {
            var logger = provider.GetService<ILogger<KeyValueClient>>();
            var stopping = provider.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
            return new KeyValueClient(options, (failure, message) => logger?.LogError(failure, "{Message}", message), stopping);
        });
        services.AddSingleton<IKeyValueStore>(static provider => provider.GetRequiredService<KeyValueClient>());
        services.AddHealthChecks().AddCheck<ClientHealthCheck>(HealthCheck, tags: ["ready"]);
        return services;
    }
}
