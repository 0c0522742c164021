using System.Text;

namespace AkkaKv.Lua.Tests;

/// <summary>Runs scripts for tests and formats their results as one line.</summary>
internal static class Scripts
{
    /// <summary>Runs the source in ARGV[1] in protected mode and formats its results or its error.</summary>
    private static readonly LuaScript Runner = LuaScript.Compile(
        """
        local function show(v, d)
          local t = type(v)
          if t == 'string' then return (string.format('%q', v):gsub('[\128-\255%c]', function(c) return '\\' .. c:byte() end)) end
          if t ~= 'table' then
            if t == 'number' or t == 'nil' or t == 'boolean' then return tostring(v) end
            return t
          end
          if d > 4 then return '...' end
          local keys = {}
          for k, x in pairs(v) do keys[#keys + 1] = show(k, d + 1) .. '=' .. show(x, d + 1) end
          table.sort(keys)
          return '{' .. table.concat(keys, ',') .. '}'
        end
        local function all(...)
          local t = {}
          for i = 1, select('#', ...) do t[i] = show((select(i, ...)), 0) end
          return table.concat(t, ' ')
        end
        local f, e = loadstring(ARGV[1], '@user_script')
        if not f then return 'syntax: ' .. e end
        return all(pcall(f))
        """);

    /// <summary>A Redis-like environment. All tests share it, as the threads of a server do.</summary>
    public static LuaEnvironment Redis { get; } = new(isLikeRedis: true);

    public static LuaMachine NewMachine() => new(Redis);

    /// <summary>Runs a source and returns its status and results as text.</summary>
    public static string Evaluate(string source, LuaMachine? machine = null) =>
        TextOf(Run(source, machine ?? NewMachine(), LuaLimits.Default));

    /// <summary>Runs a source and returns the outcome, which includes the cost.</summary>
    public static LuaOutcome Run(string source, LuaMachine machine, LuaLimits limits)
    {
        machine.Begin(limits);
        var arguments = machine.NewTable(1);
        arguments.Add(machine.NewString(Encoding.UTF8.GetBytes(source)));
        machine.Globals["ARGV"] = arguments;
        machine.Globals["KEYS"] = machine.NewTable();
        return machine.Run(Runner);
    }

    public static string TextOf(in LuaOutcome outcome) =>
        outcome.Value.TryGetString(out var text) ? text.ToString() : outcome.Message ?? outcome.Value.ToString();

    /// <summary>Reads the lines of a file in the test data directory.</summary>
    public static string[] Lines(string name) => File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Data", name));
}
