using System.Diagnostics;

namespace AkkaKv.Core.Operations;

/// <summary>Counts the commands that a thread decodes, so that a test can limit that cost of a write. Only debug builds count.</summary>
internal static class DecodeCounter
{
    [field: ThreadStatic]
    public static long OfThisThread { get; private set; }

    [Conditional("DEBUG")]
    public static void Increment() => OfThisThread++;
}
