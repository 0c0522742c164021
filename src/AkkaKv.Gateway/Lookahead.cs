using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway;

/// <summary>
/// Has what the next reads need fetched together (<see cref="Prefetcher"/>): those of a pipeline, or of <see cref="Arrivals"/>. For the
/// thread of one loop.
/// </summary>
internal sealed class Lookahead
{
    private const int BytesMax = 4096;

    private readonly RequestParser _parser = new(new RespLimits(BulkBytesMax: int.MaxValue, RequestBytesMax: int.MaxValue));
    private readonly Prefetcher _prefetcher = new();

    /// <summary>Notes the reads with which a client's input begins.</summary>
    /// <param name="input">Any bytes.</param>
    /// <returns>How many it has seen.</returns>
    public int Look(ReadOnlySpan<byte> input, KeyValueState state, int database)
    {
        var requests = 0;
        input = input[..Math.Min(input.Length, BytesMax)];
        while (requests < Prefetcher.KeysMax && !_prefetcher.IsFull && _parser.Read(input, out var bytes) == RequestStatus.Complete)
        {
            var arguments = _parser.Arguments(input);
            if (arguments.Count == 0 || CommandTable.Find(arguments[0]) is not Operation operation || !operation.Is(CommandFlags.ReadOnly))
                break;
            _prefetcher.Add(state, operation, arguments, database);
            input = input[bytes..];
            requests++;
        }

        _parser.Reset();
        return requests;
    }

    /// <summary>Fetches what was noted.</summary>
    public void Fetch(KeyValueState state) => _prefetcher.Fetch(state);
}
