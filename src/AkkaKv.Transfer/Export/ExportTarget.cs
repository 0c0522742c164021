using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.DataTypes;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>The server that <c>export --follow</c> writes to. Methods throw <see cref="IOException"/> if it fails or refuses.</summary>
internal sealed class ExportTarget : IDisposable
{
    /// <summary>A longer batch is applied in parts. Redis disconnects a client whose transaction exceeds 1 GB.</summary>
    private const int TransactionBytesMax = 64 * 1024 * 1024;

    private readonly ServerAddress _address;
    private readonly ImportWarnings _warnings;
    private readonly FailoverConnection _writes, _reads;
    private readonly ChangeWriter _changes;
    private readonly ReplyReader _parser = new();
    private List<SourceChange> _batch = [];
    private long _batchBytes;
    private int _database;

    public ExportTarget(ServerAddress address, ImportWarnings warnings)
    {
        (_address, _warnings, _writes, _reads) = (address, warnings, new([address]), new([address]));

        // Some services have only database 0.
        _changes = new ChangeWriter(_writes, warnings) { MarkerDatabase = 0, Subcommand = "export" };
        Commands = new CommandWriter(Add);
    }

    /// <summary>Collects the next batch. SELECT holds for the following batches too.</summary>
    public CommandWriter Commands { get; }

    /// <summary>True while the target is incomplete anyway, so that a batch need not be one transaction.</summary>
    public bool IsBeingFilled { get; set; } = true;

    /// <summary>Checks that the server can hold a copy of a store.</summary>
    /// <param name="mayHaveKeys">True if its data may be replaced.</param>
    public void Require(ClusterId source, bool mayHaveKeys)
    {
        var reply = _reads.Execute("INFO", "everything");
        var info = reply.IsError ? throw Unfit($"refuses INFO: {reply.Text}") : ReplyExtensions.ParseInfo(reply.Text);
        if (info.GetValueOrDefault("cluster_id") == $"{source}")
            throw Unfit("is a server of the store that is being exported.");
        if (info.GetValueOrDefault("cluster_enabled") == "1")
            throw Unfit("is in cluster mode, which --follow does not support.");
        var policy = info.GetValueOrDefault("maxmemory_policy", "noeviction");
        if (policy != "noeviction" && info.GetValueOrDefault("maxmemory", "0") != "0")
            throw Unfit($"evicts keys ({policy}). Set its maxmemory-policy to noeviction until the export has ended.");
        if (!mayHaveKeys && info.Values.Any(static value => value.StartsWith("keys=", StringComparison.Ordinal)))
            throw Unfit("has keys. Pass --force to replace all its data.");
    }

    /// <summary>Applies the batch exactly once, or else shows that the target still has all earlier ones.</summary>
    public void Send(bool evenIfEmpty)
    {
        Commands.Flush();
        if (_batch.Count > 0)
            SendBatch();
        else if (evenIfEmpty)
            _changes.RenewMarker();
    }

    /// <summary>Returns the replies to reads; null if the connection is lost.</summary>
    public IReadOnlyList<RespValue>? TryRead(List<ReadOnlyMemory<byte>[]> commands)
    {
        try
        {
            return _reads.ExecuteAll(commands);
        }
        catch (ServerLostException)
        {
            return null;
        }
    }

    public void Finish()
    {
        Send(evenIfEmpty: true);
        _changes.RemoveMarker();
    }

    public void Dispose()
    {
        _writes.Dispose();
        _reads.Dispose();
    }

    private IOException Unfit(string problem) => new($"The target {_address} {problem}");

    private void Add(ReadOnlySpan<byte> commands)
    {
        _batchBytes += commands.Length;
        for (; !commands.IsEmpty && _parser.Read(commands, out var command, out var length) == default; commands = commands[length..])
        {
            if (command!.Items[0].Bytes.Is("SELECT"))
                _database = int.Parse(command.Items[1].Bytes.Span, CultureInfo.InvariantCulture);
            else
                _batch.Add(new SourceChange(_database, [.. command.Items.Select(static argument => argument.Bytes)]));
        }

        if (_batchBytes <= TransactionBytesMax)
            return;
        if (!IsBeingFilled)
            _warnings.Add($"More than {TextFormat.Bytes(TransactionBytesMax)} has changed at once, and was applied in parts.");
        SendBatch();
    }

    private void SendBatch()
    {
        _changes.Write(IsBeingFilled ? _batch.ConvertAll(static change => new List<SourceChange> { change }) : [_batch]);
        (_batch, _batchBytes) = ([], 0);
    }
}
