using System.Globalization;
using AkkaKv.Core.DataTypes;
using AkkaKv.Resp;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>The server that <c>export --follow</c> writes to. Methods throw <see cref="IOException"/> if it fails or refuses.</summary>
internal sealed class ExportTarget : IDisposable
{
    /// <summary>The memory of a command with its two replies, and of an argument, apart from their bytes.</summary>
    private const int CommandBytes = 256, ArgumentBytes = 48;

    private const int FillBytesMax = 4 * 1024 * 1024;

    /// <summary>A batch that takes more memory is applied in parts. Redis disconnects a client whose transaction exceeds 1 GB.</summary>
    private static readonly long TransactionBytesMax = Math.Min(128 * 1024 * 1024, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16);

    private readonly ImportWarnings _warnings;
    private readonly FailoverConnection _writes, _reads;
    private readonly ChangeWriter _changes;
    private List<SourceChange> _batch = [];
    private long _batchBytes;
    private int _database;

    public ExportTarget(ServerAddress address, ImportWarnings warnings)
    {
        (_warnings, _writes, _reads) = (warnings, new([address]), new([address]));

        // Some services have only database 0.
        _changes = new ChangeWriter(_writes, warnings) { MarkerDatabase = 0, Subcommand = "export" };
        (Commands, Check) = (new CommandWriter(commands => Parse(commands, Add)), new TargetCheck(address, _reads));
    }

    public TargetCheck Check { get; }

    /// <summary>Collects the next batch. SELECT holds for the following batches too.</summary>
    public CommandWriter Commands { get; }

    /// <summary>True while the target is incomplete anyway, so that a batch need not be one transaction.</summary>
    public bool IsBeingFilled { get; set; } = true;

    /// <summary>Splits the output of a <see cref="CommandWriter"/> into commands.</summary>
    public static void Parse(ReadOnlySpan<byte> commands, Action<ReadOnlyMemory<byte>[]> onCommand)
    {
        var parser = new ReplyReader();
        for (; !commands.IsEmpty && parser.Read(commands, out var command, out var length) == default; commands = commands[length..])
            onCommand([.. command!.Items.Select(static argument => argument.Bytes)]);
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

    private void Add(ReadOnlyMemory<byte>[] command)
    {
        if (command[0].Is("SELECT"))
        {
            Check.RequireDatabase(_database = int.Parse(command[1].Span, CultureInfo.InvariantCulture));
            return;
        }

        _batch.Add(new SourceChange(_database, command));
        _batchBytes += CommandBytes + command.Sum(static argument => ArgumentBytes + (long)argument.Length);
        if (_batchBytes <= (IsBeingFilled ? FillBytesMax : TransactionBytesMax))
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
