using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace AkkaKv.Core;

/// <summary>
/// Assertions that stay enabled in production. A replica in an invalid state must stop, because continuing would spread the damage.
/// </summary>
internal static class Invariant
{
    /// <summary>Throws an <see cref="InvariantException"/> that quotes the condition, if it is false.</summary>
    public static void Holds(
        [DoesNotReturnIf(false)] bool condition, [CallerArgumentExpression(nameof(condition))] string expression = "")
    {
        if (!condition) Fail(expression);
    }

    [DoesNotReturn]
    private static void Fail(string expression) => throw new InvariantException(expression);
}

/// <summary>
/// An assertion of the core failed. The host stops the process (rule R13); it never retries or restarts an actor with the same objects.
/// </summary>
internal sealed class InvariantException : Exception
{
    public InvariantException()
    {
    }

    /// <param name="message">The source text of the failed condition.</param>
    public InvariantException(string message)
        : base(message)
    {
    }

    public InvariantException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
