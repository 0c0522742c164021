using System.Runtime.ExceptionServices;
using AkkaKv.Core.State;

namespace AkkaKv.Storage.Snapshots;

/// <summary>A <see cref="PieceRunner"/> that uses the caller's thread and those of the thread pool.</summary>
internal static class ParallelPieces
{
    private static readonly ParallelOptions Options = new() { MaxDegreeOfParallelism = Environment.ProcessorCount };

    /// <summary>Runs all pieces, and throws the exception of one that has failed.</summary>
    public static void Run(int count, Action<int> run)
    {
        try
        {
            Parallel.For(0, count, Options, run);
        }
        catch (AggregateException failures)
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }
    }
}
