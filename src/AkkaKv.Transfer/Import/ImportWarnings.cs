using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Prints each distinct warning once. Thread-safe.</summary>
internal sealed class ImportWarnings(TextWriter output)
{
    /// <summary>A warning that names a key can repeat for millions of keys.</summary>
    private const int WarningsMax = 50;

    private readonly HashSet<string> _printed = [];

    public void Add(string warning)
    {
        lock (_printed)
        {
            if (_printed.Count > WarningsMax || !_printed.Add(warning))
                return;
            output.WriteLine(_printed.Count > WarningsMax ? "Further warnings are not shown." : $"Warning: {warning}");
        }
    }

    public void AddDroppedProducers(ReadOnlySpan<byte> key) =>
        Add($"Stream {Arg.Quote(key)} is imported without its state for idempotent producers (XADD IDMP), which AkkaKv does not support.");
}
