using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Lua;

/// <summary>A Lua error propagating through C# code. Host functions can throw it, and scripts can catch it.</summary>
[SuppressMessage("Design", "CA1032", Justification = "A Lua error always has a value.")]
public sealed class LuaException : Exception
{
    private readonly LuaValue _value;

    /// <summary>Creates an error with any value. No source location is prepended, even to a string.</summary>
    public LuaException(LuaValue value) => _value = value;

    /// <summary>Creates an error whose message will be prefixed with the source location at which it occurred.</summary>
    public LuaException(string message)
        : this((LuaMessage)$"{message}")
    {
    }

    /// <inheritdoc cref="LuaException(string)"/>
    internal LuaException(LuaMessage message) => Text = message;

    public LuaValue Value => Text is null ? _value : Message;

    /// <summary>The text of the error. It is decoded on each call, because most errors are caught by a script.</summary>
    public override string Message => Text?.ToString() ?? Describe(_value);

    /// <summary>The message to which the interpreter prepends the source location; null if the error value is final.</summary>
    internal LuaMessage? Text { get; }

    /// <summary>The one-based index of the invalid argument of a library function, or 0 for any other error.</summary>
    internal int Argument { get; init; }

    internal static string Describe(in LuaValue value) =>
        value.Object is LuaString text ? text.ToString() : $"(error object is a {value.TypeName} value)";
}

/// <summary>
/// Aborts a run that has reached a limit or was stopped by the host. Only <see cref="LuaMachine"/> catches it, at the top of the run.
/// </summary>
[SuppressMessage("Design", "CA1032", Justification = "Thrown by the meter alone.")]
internal sealed class LuaLimitException(LuaStatus status) : Exception
{
    public LuaStatus Status { get; } = status;
}
