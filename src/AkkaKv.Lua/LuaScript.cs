using System.Text;

namespace AkkaKv.Lua;

/// <summary>A compiled script. It is immutable: compile it once and run it any number of times, also on several threads at once.</summary>
public sealed class LuaScript
{
    private LuaScript(Prototype main) => Main = main;

    internal Prototype Main { get; }

    /// <summary>
    /// Compiles a script. Any input is safe: an invalid source causes a <see cref="LuaException"/> that describes the problem.
    /// </summary>
    /// <param name="source">The source text, in any ASCII-compatible encoding.</param>
    /// <param name="name">The script's name in error messages.</param>
    public static LuaScript Compile(ReadOnlySpan<byte> source, string name = "script") => new(Parser.Parse(source, name));

    /// <summary>Compiles a script from a string, which is encoded as UTF-8.</summary>
    public static LuaScript Compile(string source, string name = "script") => Compile(Encoding.UTF8.GetBytes(source), name);
}
