using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>The size limits of requests, which depend on the cluster's feature level. Callable from any thread.</summary>
internal sealed class RequestLimits(GatewaySettings settings, IReplicaView view)
{
    private readonly GatewaySettings[] _byLevel =
        [.. Enumerable.Range(0, FeatureLevel.Current + 1).Select(level => settings.Under(Features.At(level)))];

    /// <summary><see cref="Newest"/>, once the cluster has reached the highest feature level. The level never falls.</summary>
    private GatewaySettings? _final;

    /// <summary>The settings, with the size limits of the cluster's current feature level.</summary>
    public GatewaySettings Current => _final ?? FindCurrent();

    /// <summary>The settings, with the size limits of the highest feature level.</summary>
    public GatewaySettings Newest => _byLevel[^1];

    /// <summary>The most memory that the replica gives one command, beside the current data.</summary>
    public long CommandBytesMax =>
        Math.Min(Current.LargeReadLimits.MemoryBytes, Current.Heap.Limit.CommandBytesBeside(Current.Heap.UsedOf(HeapShare.Data)));

    /// <summary>Returns the error for a request that is invalid under the current limits and feature level; otherwise null.</summary>
    public string? Validate(Operation operation, RequestArguments arguments) =>
        operation.Validate(arguments, Current.KeyBytesMax, Current.ValueBytesMax, view.State.Features);

    private GatewaySettings FindCurrent()
    {
        var level = view.State.Level;
        return level < FeatureLevel.Current ? _byLevel[level] : _final = Newest;
    }
}
