using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Gateway.Commands;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Pipelining;

/// <summary>
/// Scans upcoming reads, of one pipeline or of several clients, so that a <see cref="Prefetcher"/> can load their keys
/// together. Used only on the loop's thread.
/// </summary>
internal sealed class Lookahead
{
    private const int BytesMax = 4096;

    private readonly RequestParser _parser = new(new RespLimits(BulkBytesMax: int.MaxValue, RequestBytesMax: int.MaxValue));
    private readonly Prefetcher _prefetcher = new();

    /// <summary>Collects the keys of the reads at the start of a client's input.</summary>
    /// <param name="input">Unvalidated input.</param>
    /// <param name="loadsValues">False for a client that must not cause reads from the disk.</param>
    /// <returns>The number of requests scanned.</returns>
    public int Scan(ReadOnlySpan<byte> input, KeyValueState state, int database, bool loadsValues = false)
    {
        var requests = 0;
        input = input[..Math.Min(input.Length, BytesMax)];
        while (requests < Prefetcher.KeysMax && !_prefetcher.IsFull && _parser.Read(input, out var bytes) == RequestStatus.Complete)
        {
            var arguments = _parser.Arguments(input);
            if (arguments.Count == 0 || CommandTable.Find(arguments[0]) is not Operation operation || !operation.Is(CommandFlags.ReadOnly))
                break;
            _prefetcher.Add(state, operation, arguments, database);
            if (loadsValues && requests > 0 && state.Residency is not null)
                LoadValues(state, operation, arguments, database);
            input = input[bytes..];
            requests++;
        }

        _parser.Reset();
        return requests;
    }

    /// <summary>Prefetches the collected keys.</summary>
    public void Fetch(KeyValueState state) => _prefetcher.Fetch(state);

    /// <summary>Starts to read the cold values of a pipeline's later request, so that its reads overlap.</summary>
    private static void LoadValues(KeyValueState state, Operation operation, RequestArguments arguments, int database)
    {
        if (!operation.Accepts(arguments.Count) || operation.IgnoresValues(arguments))
            return;
        foreach (var key in operation.Keys.In(arguments))
        {
            if (state.Peek(key, database, ItemAccess.View) is ColdItem cold)
                cold.Address.File.Store.Prefetch(cold);
        }
    }
}
