using AkkaKv.Core.Search;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Prints each distinct warning once. Thread-safe.</summary>
internal sealed class ImportWarnings(TextWriter output)
{
    /// <summary>A warning that names a key can repeat for millions of keys.</summary>
    private const int WarningsMax = 50;

    private readonly Lock _lock = new();
    private readonly HashSet<string> _printed = [];
    private readonly HashSet<string> _printedAboutIndexes = [];

    public void Add(string warning) => Add(warning, _printed, WarningsMax);

    /// <summary>Nothing else tells which search indexes are missing, so other warnings must not use up the limit of these.</summary>
    public void AddAboutIndex(string warning) => Add(warning, _printedAboutIndexes, IndexTable.EntriesMax);

    public void AddDroppedProducers(ReadOnlySpan<byte> key) =>
        Add($"Stream {Arg.Quote(key)} is imported without its state for idempotent producers (XADD IDMP), which AkkaKv does not support.");

    private void Add(string warning, HashSet<string> printed, int max)
    {
        lock (_lock)
        {
            if (printed.Count > max || !printed.Add(warning))
                return;
            output.WriteLine(printed.Count > max ? "Further warnings are not shown." : $"Warning: {warning}");
        }
    }
}
