using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// Has the keys of the next reads of a pipeline fetched together (<see cref="KeyValueState.Prefetch"/>). It takes the first argument of
/// each request for a key; where that is wrong, some nanoseconds are lost. For the thread of one loop.
/// </summary>
internal sealed class Lookahead
{
    private const int RequestsMax = 32;
    private const int BytesMax = 4096;

    private readonly RequestParser _parser = new(new RespLimits(BulkBytesMax: int.MaxValue, RequestBytesMax: int.MaxValue));
    private readonly ulong[] _hashes = new ulong[RequestsMax];

    /// <param name="input">Begins with a request; any bytes may follow.</param>
    /// <returns>How many requests it has seen.</returns>
    public int Look(ReadOnlySpan<byte> input, KeyValueState state, int database)
    {
        var (requests, keys) = (0, 0);
        input = input[..Math.Min(input.Length, BytesMax)];
        for (; requests < RequestsMax && _parser.Read(input, out var bytes) == RequestStatus.Complete; requests++)
        {
            if (_parser.Arguments(input) is { Count: > 1 } arguments)
                _hashes[keys++] = state.HashOf(arguments[1]);
            input = input[bytes..];
        }

        _parser.Reset();
        state.Prefetch(_hashes.AsSpan(0, keys), database);
        return requests;
    }
}
