
namespace AkkaKv.Verification;

/// <summary>
/// The operations that clients ran on one key. A key is retired before its history becomes too expensive to check, because an operation
/// with an unknown outcome stays concurrent with every later operation.
/// </summary>
internal sealed class KeyHistory(string name, ContestedKeyType type)
{
    private const int UnknownWritesMax = 6;

    private readonly Lock _lock = new();
    private readonly List<RecordedOperation> _operations = [];
    private int _unknownWrites;
    private string? _lastSeen;

    public string Name { get; } = name;

    public ContestedKeyType Type { get; } = type;

    /// <summary>False until a key of a <see cref="ModuleKeyType"/> is known to exist.</summary>
    public bool IsReady { get; set; } = type is not ModuleKeyType;

    public bool IsFull
    {
        get
        {
            lock (_lock)
                return _operations.Count >= Type.OperationsMax || _unknownWrites >= UnknownWritesMax;
        }
    }

    /// <summary>The value that a client last read or wrote. Conditional writes compare with it, so that some of them succeed.</summary>
    public string? LastSeen
    {
        get
        {
            lock (_lock)
                return _lastSeen;
        }
    }

    public void Add(RecordedOperation operation)
    {
        lock (_lock)
        {
            _operations.Add(operation);
            if (operation.IsUnknown && operation.Kind != OperationKind.Get)
                _unknownWrites++;
            if (!operation.IsUnknown)
                _lastSeen = operation.Kind == OperationKind.Get ? operation.Output : operation.Input ?? _lastSeen;
        }
    }

    /// <summary>The recorded operations. Read them only after all clients have stopped.</summary>
    public IReadOnlyList<RecordedOperation> Operations => _operations;
}
