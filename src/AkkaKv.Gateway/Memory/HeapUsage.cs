using System.Text.Json;
using AkkaKv.Core;

namespace AkkaKv.Gateway.Memory;

/// <summary>One share of the <see cref="HeapTable"/>, as INFO and the metrics show it.</summary>
/// <param name="Name">The share's name, such as <c>old_versions</c>.</param>
internal readonly record struct HeapUsage(string Name, long LimitBytes, long UsedBytes)
{
    public static IEnumerable<HeapUsage> Of(GatewayContext gateway) => Enum.GetValues<HeapShare>().Select(share => new HeapUsage(
        JsonNamingPolicy.SnakeCaseLower.ConvertName($"{share}"),
        share == HeapShare.Clients ? gateway.ClientMemory.Limit : gateway.Settings.Heap.LimitOf(share),
        gateway.Settings.Heap.UsedOf(share)));
}
