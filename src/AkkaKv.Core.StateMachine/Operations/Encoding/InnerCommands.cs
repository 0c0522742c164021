namespace AkkaKv.Core.Operations;

/// <summary>
/// Enumerates the commands that a logged command wraps: those of a transaction, or the script in an envelope. They may wrap others.
/// </summary>
/// <param name="commands">The encoded commands.</param>
/// <param name="reader">A reader that is not reading the outer command; null to allocate one if there are any commands.</param>
internal ref struct InnerCommands(ReadOnlySpan<byte> commands, OperationReader? reader)
{
    private ReadOnlySpan<byte> _rest = commands;
    private OperationFrame _current;

    public readonly OperationFrame Current => _current;

    /// <summary>The bytes of <see cref="Current"/>.</summary>
    public ReadOnlySpan<byte> Encoded { get; private set; }

    public readonly InnerCommands GetEnumerator() => this;

    public bool MoveNext()
    {
        var start = _rest;
        if (start.IsEmpty || !(reader ??= new OperationReader()).TryRead(ref _rest, out _current)) return false;
        Encoded = start[..^_rest.Length];
        return true;
    }
}
