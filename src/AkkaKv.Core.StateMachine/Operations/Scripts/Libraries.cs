using System.Text;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Adds and removes function libraries.</summary>
internal static class Libraries
{
    /// <summary>Returns the field under which a function is stored: its name in lower case, with question marks beyond ASCII.</summary>
    public static byte[] KeyOf(ReadOnlySpan<byte> name)
    {
        var key = new byte[name.Length];
        var length = 0;
        while (!name.IsEmpty)
        {
            Rune.DecodeFromUtf8(name, out var character, out var read);
            name = name[read..];
            var lower = Rune.ToLowerInvariant(character);
            for (var i = 0; i < lower.Utf16SequenceLength; i++) key[length++] = (byte)(lower.IsAscii ? lower.Value : '?');
        }

        return length == key.Length ? key : key[..length];
    }

    /// <summary>Adds a library and returns its name. On failure, it changes nothing, replies with the error and returns null.</summary>
    /// <param name="source">The library's source.</param>
    /// <param name="replaces">True if it may replace a library of the same name.</param>
    public static string? TryAdd(ref Execution x, scoped ReadOnlySpan<byte> source, bool replaces)
    {
        if (x.Log.Databases.Scripts.Compiled.Open(ref x, source, isLibrary: true) is not { } compiled) return null;
        var name = compiled.Shebang.Library!;
        var existing = x.GetTable(SystemTables.Libraries).Find(Encoding.ASCII.GetBytes(name));
        var exists = existing.IsFound;

        // Cluster clients send the same library to every shard, and each passes it on to shard 0.
        if (exists && x.Shard is not null && LibraryRecord.Read(existing.Value).Source.SequenceEqual(source)) return name;
        if (exists && !replaces)
        {
            x.Reply.Error($"ERR Library '{name}' already exists");
            return null;
        }

        if (x.Log.Databases.Scripts.FunctionsOf(ref x, compiled) is not { } functions) return null;
        var (before, owners) = (x.GetTable(SystemTables.Libraries), x.GetTable(SystemTables.Functions));
        if (exists) Remove(ref x, Encoding.ASCII.GetBytes(name));
        var (libraries, known) = (x.GetTable(SystemTables.Libraries), x.GetTable(SystemTables.Functions));
        var record = LibraryRecord.Write(compiled.Id, functions, source);
        var error = x.MayStoreScript(libraries, record.Length)
            ? null
            : LegacyErrors.TooManyFunctions;
        foreach (var function in functions)
        {
            var key = KeyOf(Encoding.UTF8.GetBytes(function.Name));
            if (known.Find(key).IsFound) error ??= $"ERR Function {function.Name} already exists";
            known = known.Put(key, Encoding.ASCII.GetBytes(name));
        }

        x.Budget.ChargeBytes(record.Length + (functions.Count * Limits.ElementWriteBytes));
        x.SetTable(SystemTables.Libraries, error is null ? libraries.Put(Encoding.ASCII.GetBytes(name), record) : before);
        x.SetTable(SystemTables.Functions, error is null ? known : owners);
        if (error is null) return name;
        x.Reply.Error(error);
        return null;
    }

    /// <summary>Adds the <see cref="LibraryRecord"/> of another shard. Neither the library nor its functions may exist.</summary>
    public static void Add(ref Execution x, scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> record)
    {
        foreach (var key in LibraryRecord.Read(record).FunctionKeys)
            x.SetTable(SystemTables.Functions, x.GetTable(SystemTables.Functions).Put(key, name));
        x.SetTable(SystemTables.Libraries, x.GetTable(SystemTables.Libraries).Put(name, record));
    }

    /// <summary>Removes a library and its functions. Returns false if it does not exist.</summary>
    public static bool Remove(ref Execution x, scoped ReadOnlySpan<byte> name)
    {
        var (libraries, functions) = (x.GetTable(SystemTables.Libraries), x.GetTable(SystemTables.Functions));
        var cursor = libraries.Find(name);
        if (!cursor.IsFound) return false;
        foreach (var key in LibraryRecord.Read(cursor.Value).FunctionKeys)
        {
            x.Budget.ChargeBytes(Limits.ElementWriteBytes);
            functions = functions.Remove(key);
        }

        x.SetTable(SystemTables.Functions, functions);
        x.SetTable(SystemTables.Libraries, new HashValue(cursor.Remove(), default, x.Now));
        return true;
    }

    public static void Clear(ref Execution x)
    {
        x.SetTable(SystemTables.Libraries, default);
        x.SetTable(SystemTables.Functions, default);
    }
}
