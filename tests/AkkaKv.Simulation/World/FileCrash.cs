using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Simulation.World;

/// <summary>The file operations of a server that take several file system calls.</summary>
internal enum FileWork
{
    /// <summary>Recovery, creating new storage, or quarantining damaged files.</summary>
    Start,

    /// <summary>Writing a snapshot of the server's own state.</summary>
    Snapshot,

    /// <summary>Installing a snapshot from another server.</summary>
    Installation,

    /// <summary>Recording a snapshot in the log and deleting the files that it replaces.</summary>
    Cleanup,

    /// <summary>Writing the log, from the first use of an old segment on.</summary>
    Reuse,
}

/// <summary>A crash in the middle of a <see cref="FileWork"/>.</summary>
/// <param name="work">The operation to interrupt.</param>
/// <param name="calls">The number of the modifying call that crashes, counted across all operations of that kind.</param>
/// <param name="fault">The effect on that call.</param>
/// <param name="loss">The effect on unsynced data; null if only the process dies.</param>
internal sealed class FileCrash(FileWork work, int calls, FaultKind fault, PowerLoss? loss)
{
    private int _calls;

    public FileWork Work => work;

    public static FileCrash Draw(Prng random)
    {
        var work = (FileWork)random.Next(4);
        var isLong = work == FileWork.Start && random.Chance(0.5); // Creating storage takes more calls than opening it.
        return new FileCrash(
            work,
            1 + random.Next(isLong ? 18 : 7),
            (FaultKind)((int)FaultKind.CrashBefore + random.Next(3)),
            random.Chance(0.6) ? (PowerLoss)random.Next(3) : null);
    }

    /// <summary>Draws a crash while the log continues in an old segment, or in the first batches after that.</summary>
    public static FileCrash DrawForReuse(Prng random) =>
        new(FileWork.Reuse, 1 + random.Next(12), (FaultKind)((int)FaultKind.CrashBefore + random.Next(3)), (PowerLoss)random.Next(3));

    public FileFault Next(FileOperation operation)
    {
        if (work == FileWork.Reuse && _calls == 0 && operation.Name != FileNames.ReusedSegment) return default;
        if (operation.Call is FileCall.Lock or FileCall.List or FileCall.Open or FileCall.Read) return default;
        return ++_calls == calls ? new FileFault(fault) : default;
    }

    public void Apply(SimulatedFileSystem disk)
    {
        if (loss is { } powerLoss) disk.LosePower(powerLoss);
        else disk.Kill();
    }

    public override string ToString() =>
        $"crashes during {work}, call {calls} ({fault}, {(loss is { } powerLoss ? $"power {powerLoss}" : "killed")})";
}
