using System.Collections.Concurrent;

namespace AkkaKv.Core.State;

/// <summary>
/// Runs pieces of work that are independent of each other, in any order or in parallel, and returns when all are done.
/// </summary>
/// <param name="count">The number of pieces.</param>
/// <param name="run">Runs the piece with a number from 0.</param>
internal delegate void PieceRunner(int count, Action<int> run);

/// <summary>Loads the data files of a checkpoint into a state, several at a time.</summary>
/// <param name="onItem">See <see cref="SnapshotItemLoader"/>. With it, the files are loaded one at a time and in their order.</param>
internal sealed class CheckpointLoader(KeyValueState state, ItemSink? onItem)
{
    /// <summary>Keys enter the table under one lock, so further loaders would mostly wait, and take memory for their buffers.</summary>
    private const int LoadersMax = 4;

    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<(DataFile File, FileGroup Group)> _files = new();

    /// <summary>Adds the next file of the manifest.</summary>
    /// <param name="values">If not null, the separate values stay in the file.</param>
    public void Add(DataFile file, ValueStore? values) =>
        _files.Enqueue((file, LiveItemLoader.AddGroup(file, state.OpenForRestore(file.Database).Table, values)));

    /// <summary>Loads all files. Returns the reason why their items are invalid, or null.</summary>
    /// <param name="runPieces">Null to do all work on the caller's thread.</param>
    public string? Load(DataFileSource source, PieceRunner? runPieces)
    {
        var count = Math.Min(LoadersMax, _files.Count);
        if (runPieces is null || onItem is not null || count < 2) return LoadRemaining(source);
        var problems = new string?[count];
        runPieces(count, piece => problems[piece] = LoadRemaining(source));
        return Array.Find(problems, static problem => problem is not null);
    }

    /// <summary>Takes one file after another, until none is left.</summary>
    private string? LoadRemaining(DataFileSource source)
    {
        var loader = new SnapshotItemLoader(state, onItem, _gate);
        while (_files.TryDequeue(out var next))
            source(next.File, new DataFileDecoder(next.File, new LiveItemLoader(next.File, next.Group, loader)));
        return loader.Complete();
    }
}
