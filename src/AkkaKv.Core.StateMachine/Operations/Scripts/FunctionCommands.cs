using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Sharding;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

internal sealed class FunctionLoad() : Operation(
    360, "scripting", "FUNCTION|LOAD [REPLACE] function-code", "Adds a library of functions, and returns its name.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.NoScript, KeySpec.None)
{
    internal override string? CheckAt(Features features, RequestArguments arguments)
    {
        if (arguments.Count > 4 || (arguments.Count == 4 && !arguments.Is(2, "REPLACE"u8)))
            return $"ERR Unknown option given: {BoundedText.Quote(arguments[2])}";
        return ScriptOperation.CheckSourceLength(arguments[arguments.Count - 1].Length, features);
    }

    internal override void Run(ref Execution x)
    {
        if (!x.TryBeginDefinitionChange()) return;
        if (Libraries.TryAdd(ref x, x[x.Count - 1], replaces: x.Count == 4) is { } name) x.Reply.Bulk(name);
    }
}

internal sealed class FunctionDelete() : Operation(
    361, "scripting", "FUNCTION|DELETE library-name", "Removes a library with its functions.",
    CommandFlags.Write | CommandFlags.NoScript, KeySpec.None)
{
    internal override void Run(ref Execution x)
    {
        if (!x.TryBeginDefinitionChange()) return;

        // Cluster clients send the command to every shard, and only the first of them finds the library.
        if (Libraries.Remove(ref x, x[2]) || x.Shard is not null) x.Reply.Ok();
        else x.Reply.Error("ERR Library not found");
    }
}

internal sealed class FunctionFlush() : Operation(
    362, "scripting", "FUNCTION|FLUSH [ASYNC|SYNC]", "Removes all libraries.", CommandFlags.Write | CommandFlags.NoScript, KeySpec.None)
{
    protected override string? Check(RequestArguments arguments) =>
        arguments.Count == 2 || (arguments.Count == 3 && (arguments.Is(2, "ASYNC"u8) || arguments.Is(2, "SYNC"u8)))
            ? null
            : "ERR FUNCTION FLUSH only supports SYNC|ASYNC option";

    internal override void Run(ref Execution x)
    {
        if (!x.TryBeginDefinitionChange()) return;
        Libraries.Clear(ref x);
        x.Reply.Ok();
    }
}

internal sealed class FunctionList() : Operation(
    363, "scripting", "FUNCTION|LIST [LIBRARYNAME library-name-pattern] [WITHCODE]", "Lists libraries and their functions.",
    CommandFlags.ReadOnly | CommandFlags.NoScript | CommandFlags.Slow, KeySpec.WholeStore)
{
    internal override string? CheckAt(Features features, RequestArguments arguments) => Options.Read(arguments, features).Error;

    internal override void Run(ref Execution x)
    {
        var options = Options.Read(x.Arguments, x.Features);
        var libraries = x.GetTable(SystemTables.Libraries).Elements;
        var count = 0;
        for (var cursor = libraries.First; cursor.IsFound; cursor.MoveNext())
            if (options.Pattern == 0 || x.Matches(x[options.Pattern], NameTree.At(cursor))) count++;

        x.Reply.Array(count);
        for (var cursor = libraries.First; cursor.IsFound && !x.Budget.IsExceeded; cursor.MoveNext())
            if (options.Pattern == 0 || x.Matches(x[options.Pattern], NameTree.At(cursor))) Write(x.Reply, cursor, options.HasCode);
    }

    private static void Write(ReplyWriter reply, in TreeCursor cursor, bool hasCode)
    {
        var library = LibraryRecord.Read(cursor.Value);
        reply.Map(hasCode ? 4 : 3);
        reply.Bulk("library_name"u8);
        reply.Bulk(NameTree.At(cursor));
        reply.Bulk("engine"u8);
        reply.Bulk("LUA"u8);
        reply.Bulk("functions"u8);
        reply.Array(library.Functions.Count);
        foreach (var (name, flags, description) in library.Functions)
        {
            reply.Map(3);
            reply.Bulk("name"u8);
            reply.Bulk(library.TextAt(name));
            reply.Bulk("description"u8);
            if (description is null) reply.Null();
            else reply.Bulk(library.TextAt(description.Value));
            reply.Bulk("flags"u8);
            reply.Set(int.PopCount(flags));
            for (var i = 0; i < FunctionFlags.Names.Length; i++)
                if ((flags & (1 << i)) != 0) reply.SimpleString(System.Text.Encoding.ASCII.GetBytes(FunctionFlags.Names[i]));
        }

        if (!hasCode) return;
        reply.Bulk("library_code"u8);
        reply.Bulk(library.Source);
    }

    private struct Options
    {
        /// <summary>The index of the pattern; 0 if there is none.</summary>
        public int Pattern;
        public bool HasCode;
        public string? Error;

        public static Options Read(RequestArguments arguments, Features features)
        {
            var options = default(Options);
            for (var i = 2; i < arguments.Count && options.Error is null; i++)
            {
                if (arguments.Is(i, "WITHCODE"u8) && !options.HasCode) options.HasCode = true;
                else if (!arguments.Is(i, "LIBRARYNAME"u8) || options.Pattern > 0)
                    options.Error = $"ERR Unknown argument {BoundedText.Quote(arguments[i])}";
                else if (++i == arguments.Count) options.Error = "ERR library name argument was not given";
                else options.Error = ScanOptions.CheckPattern(arguments[options.Pattern = i], features);
            }

            return options;
        }
    }
}

internal sealed class FunctionStats() : Operation(
    364, "scripting", "FUNCTION|STATS", "Counts libraries and functions.", CommandFlags.ReadOnly | CommandFlags.NoScript,
    KeySpec.WholeStore)
{
    internal override void Run(ref Execution x)
    {
        x.Reply.Map(2);
        x.Reply.Bulk("running_script"u8);
        x.Reply.Null();
        x.Reply.Bulk("engines"u8);
        x.Reply.Map(1);
        x.Reply.Bulk("LUA"u8);
        x.Reply.Map(2);
        x.Reply.Bulk("libraries_count"u8);
        x.Reply.Integer(x.GetTable(SystemTables.Libraries).Count);
        x.Reply.Bulk("functions_count"u8);
        x.Reply.Integer(x.GetTable(SystemTables.Functions).Count);
    }
}

/// <summary>Replies with the sources in Redis's format.</summary>
internal sealed class FunctionDump() : Operation(
    365, "scripting", "FUNCTION|DUMP", "Returns all libraries in a form that FUNCTION RESTORE takes.",
    CommandFlags.ReadOnly | CommandFlags.NoScript | CommandFlags.Slow, KeySpec.WholeStore)
{
    internal override void Run(ref Execution x)
    {
        var dump = new DumpWriter();
        for (var cursor = x.GetTable(SystemTables.Libraries).Elements.First; cursor.IsFound && !x.Budget.WouldExceed(dump.Length);
            cursor.MoveNext())
        {
            // The payload is in a buffer that doubles.
            if (!x.Budget.TryHold(2L * cursor.Value.Length)) return;
            dump.WriteType(DumpType.Library);
            dump.WriteString(LibraryRecord.Read(cursor.Value).Source);
        }

        x.Reply.Bulk(dump.Complete(RdbVersion.Libraries));
    }
}

/// <summary>Restores all libraries or none.</summary>
internal sealed class FunctionRestore() : Operation(
    366, "scripting", "FUNCTION|RESTORE serialized-value [FLUSH|APPEND|REPLACE]", "Adds the libraries that FUNCTION DUMP returned.",
    CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.NoScript, KeySpec.None)
{
    internal override string? CheckAt(Features features, RequestArguments arguments)
    {
        if (arguments.Count > 4) return Errors.WrongNumberOfArguments(Name);
        if (arguments.Count == 4 && !arguments.Is(3, "FLUSH"u8) && !arguments.Is(3, "APPEND"u8) && !arguments.Is(3, "REPLACE"u8))
            return "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.";
        if (!DumpFormat.HasValidChecksum(arguments[2])) return "ERR DUMP payload version or checksum are wrong";
        for (var rest = DumpFormat.ContentOf(arguments[2], hasType: false); !rest.IsEmpty;)
        {
            if (!TryTake(ref rest, out var text) || !text.IsValid()) return "ERR given type is not a function";
            if (ScriptOperation.CheckSourceLength(text.Length, features) is { } error) return error;
        }

        return null;
    }

    internal override void Run(ref Execution x)
    {
        if (!x.TryBeginDefinitionChange()) return;
        var scope = new AtomicScope(ref x);
        var isValid = true;
        if (x.Count == 4 && x.Arguments.Is(3, "FLUSH"u8)) Libraries.Clear(ref x);
        for (var rest = DumpFormat.ContentOf(x[2], hasType: false); !rest.IsEmpty && isValid && !x.Budget.IsExceeded;)
        {
            Invariant.Holds(TryTake(ref rest, out var text));
            Invariant.Holds(text.TryOpen(out var source));
            isValid = Libraries.TryAdd(ref x, source, replaces: x.Count == 4 && x.Arguments.Is(3, "REPLACE"u8)) is not null;
        }

        var error = isValid || x.Budget.IsRefused ? default : x.Reply.From(scope.ReplyStart).ToArray();
        if (scope.End(ref x, !isValid)) x.Reply.Ok();
        else if (isValid || x.Budget.IsRefused) x.Budget.RefuseAsTooLarge();
        else x.Reply.Raw(error);
    }

    private static bool TryTake(scoped ref ReadOnlySpan<byte> rest, out DumpedString text)
    {
        text = default;
        if (rest[0] != (byte)DumpType.Library) return false;
        rest = rest[1..];
        return DumpedString.TryRead(ref rest, out text, Features.V1); // No level allows a longer library.
    }
}
