using Microsoft.Extensions.Hosting;

namespace AkkaKv.Server.Hosting;

/// <summary>A host lifetime that ignores signals. <see cref="ServerRunner"/> handles them for the whole process.</summary>
internal sealed class NoSignalLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
