using System.Text;

namespace AkkaKv.Testing;

/// <summary>
/// Generates plausible random Lua programs: variables of all types, loops that usually terminate, closures, metatables, coroutines, caught
/// and uncaught errors, and library calls with arbitrary arguments. Each program returns its variables.
/// </summary>
internal sealed class RandomProgram
{
    private static readonly string[] Variables = ["a", "b", "c", "d", "t", "u"];

    private static readonly string[] Constants =
    [
        "0", "1", "-1", "2.5", "1e10", "0.1", "nil", "true", "false", "''", "'abc'", "'10'", "'a,b;c'", "{}", "{1, 2, 3}",
        "{x = 1, y = {}}",
    ];

    private static readonly string[] Operators =
        ["+", "-", "*", "/", "%", "^", "..", "==", "~=", "<", "<=", ">", ">=", "and", "or"];

    private static readonly string[] Functions =
    [
        "tostring", "tonumber", "type", "pcall", "next", "select", "unpack", "rawequal", "math.floor", "math.max", "math.sin",
        "math.random", "math.exp", "string.rep", "string.sub", "string.find", "string.gsub", "string.format", "string.byte", "string.upper",
        "string.reverse", "table.concat", "table.insert", "table.remove", "table.sort", "cjson.encode", "cjson.decode", "cmsgpack.pack",
        "struct.pack", "bit.band", "bit.tohex", "coroutine.wrap", "setmetatable", "getmetatable", "ipairs", "pairs",
    ];

    private static readonly string[] Arguments =
        ["'1'", "'a'", "'b'", "7", "2.5", "-3", "'1-1'", "tostring(a):sub(-9)", "tostring(c):sub(-9)"];

    private readonly Prng _random;
    private readonly string[] _commands;
    private readonly StringBuilder _text = new();

    private RandomProgram(ulong seed, string[] commands) => (_random, _commands) = (new Prng(seed), commands);

    /// <param name="seed">Determines the program.</param>
    /// <param name="commands">
    /// Argument lists for <c>redis.call</c>, with <c>?</c> for each random argument. Empty for a program that accesses no data.
    /// </param>
    public static string Of(ulong seed, params string[] commands) => new RandomProgram(seed, commands).Write();

    private string Write()
    {
        _text.AppendLine("local a, b, c, d, t, u = 1, 'text', 2.5, function(x, y) return y, x end, {3, 1, 2, k = 'v'}, {}");
        for (var i = _commands.Length > 0 ? 8 : 0; i < 12; i++)
        {
            if (_commands.Length > 0 && _random.Next(10) == 0) Nested("do", 0, null, "end"); // Errors here are not caught.
            else Nested("pcall(function()", 0, null, "end)");
        }

        _text.AppendLine(
            _commands.Length == 0 ? "return a, b, c, d, t, u" : "return {tostring(a), tostring(b), tostring(c), tostring(t), t, a, b, c}");
        return _text.ToString();
    }

    private T Pick<T>(T[] all) => all[_random.Next(all.Length)];

    private void Block(int depth)
    {
        for (var i = _random.Next(3); i >= 0; i--) Statement(depth + 1);
    }

    private void Statement(int depth)
    {
        if (_commands.Length > 0 && _random.Next(3) > 0)
        {
            Command();
            return;
        }

        switch (_random.Next(depth > 3 ? 5 : 13))
        {
            case 0 or 1:
                _text.AppendLine($"{Pick(Variables)} = {Expression(0)}");
                break;
            case 2:
                _text.AppendLine($"{Pick(Variables)}, {Pick(Variables)} = {Expression(1)}, {Expression(1)}");
                break;
            case 3:
                _text.AppendLine($"if type({Pick(Variables)}) == 'table' then t[{Expression(2)} or 1] = {Expression(1)} end");
                break;
            case 4:
                _text.AppendLine($"local {Pick(Variables)} = {Expression(1)}");
                break;
            case 5:
                Nested($"if {Expression(1)} then", depth, "else", "end");
                break;
            case 6:
                Nested($"for i = 1, {_random.Next(20)} do a = i", depth, null, "end");
                break;
            case 7:
                Nested($"for k, v in pairs(type(t) == 'table' and t or u) do b = k c = v", depth, null, "end");
                break;
            case 8 or 9:
                Nested("a, b = pcall(function()", depth, null, "end)");
                break;
            case 10:
                Nested("d = function(x, ...) c = x", depth, null, $"return {Expression(1)}, ... end");
                break;
            case 11:
                Nested("u = coroutine.wrap(function(x) coroutine.yield(x)", depth, null, "end) pcall(u, 1) a, b = pcall(u)");
                break;
            default:
                _text.AppendLine($"t = setmetatable({{1}}, {{__index = function(o, k) return {Expression(1)} end, __add = d, __lt = d}})");
                break;
        }
    }

    private void Command()
    {
        _text.Append($"{Pick(Variables)} = redis.{(_random.Next(4) == 0 ? "call" : "pcall")}(");
        foreach (var character in Pick(_commands)) _text.Append(character == '?' ? Pick(Arguments) : character.ToString());
        _text.AppendLine(")");
    }

    private void Nested(string opening, int depth, string? middle, string closing)
    {
        _text.AppendLine(opening);
        Block(depth);
        if (middle is not null)
        {
            _text.AppendLine(middle);
            Block(depth);
        }

        _text.AppendLine(closing);
    }

    private string Expression(int depth) => _random.Next(depth > 2 ? 2 : 7) switch
    {
        0 => Pick(Variables),
        1 => Pick(Constants),
        2 => $"({Expression(depth + 1)} {Pick(Operators)} {Expression(depth + 1)})",
        3 => $"{Pick(Functions)}({Expression(depth + 1)}, {Expression(depth + 1)})",
        4 => $"(type({Pick(Variables)}) == 'table' and #t or {Expression(depth + 1)})",
        5 => $"select(2, pcall({Pick(Functions)}, {Expression(depth + 1)}, {Expression(depth + 1)}))",
        _ => $"(not {Expression(depth + 1)})",
    };
}
