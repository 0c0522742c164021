using System.Diagnostics;

namespace AkkaKv.Core.Operations;

/// <summary>
/// Counts the decoded commands, so that a test can limit that cost of a write. Only debug builds count, and threads that decode at the same
/// instant may count as one.
/// </summary>
internal static class DecodeCounter
{
    public static long Count { get; private set; }

    [Conditional("DEBUG")]
    public static void Increment() => Count++;
}
