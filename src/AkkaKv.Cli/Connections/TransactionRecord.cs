using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Cli;

/// <summary>Records the open transaction of a connection, so that it can be queued again at another shard.</summary>
internal sealed class TransactionRecord
{
    private readonly List<IReadOnlyList<ReadOnlyMemory<byte>>> _queued = [];

    /// <summary>True between MULTI and EXEC.</summary>
    public bool IsOpen { get; private set; }

    public bool IsWatching { get; private set; }

    /// <summary>True if the server refused a command after MULTI. Queuing only the others elsewhere would execute a part.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The commands after MULTI that the server has accepted.</summary>
    public IReadOnlyList<IReadOnlyList<ReadOnlyMemory<byte>>> Queued => _queued;

    /// <summary>Returns the database that the transaction leaves selected; null if it selects none.</summary>
    /// <param name="results">The reply to EXEC.</param>
    public string? FindSelectedDatabase(RespValue results) => _queued.Zip(results.Items)
        .Where(static pair => pair.First[0].Is("SELECT") && !pair.Second.IsError)
        .Select(static pair => Arg.Text(pair.First[1])).LastOrDefault();

    public void Add(IReadOnlyList<ReadOnlyMemory<byte>> command, RespValue reply)
    {
        switch (Arg.Upper(command[0]))
        {
            case "EXEC" when IsOpen:
            case "DISCARD" or "RESET" when !reply.IsError:
                Clear();
                break;
            case var _ when IsOpen && reply.IsError:
                HasFailed = true;
                break;
            case var _ when IsOpen:
                _queued.Add(command);
                break;
            case "MULTI" when !reply.IsError:
                IsOpen = true;
                break;
            case "WATCH" or "UNWATCH" when !reply.IsError:
                IsWatching = command[0].Is("WATCH");
                break;
            default:
                break;
        }
    }

    public void Clear()
    {
        IsOpen = false;
        IsWatching = false;
        HasFailed = false;
        _queued.Clear();
    }
}
