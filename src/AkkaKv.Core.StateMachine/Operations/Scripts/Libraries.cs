using System.Text;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Adds and removes function libraries.</summary>
internal static class Libraries
{
    /// <summary>Returns the field under which a function is stored.</summary>
    public static byte[] KeyOf(string name) => Encoding.ASCII.GetBytes(name.ToLowerInvariant());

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
        if (exists) Remove(ref x, name);
        var (libraries, known) = (x.GetTable(SystemTables.Libraries), x.GetTable(SystemTables.Functions));
        var record = LibraryRecord.Write(compiled.Id, functions, source);
        var error = x.MayStoreScript(libraries, record.Length)
            ? null
            : LegacyErrors.TooManyFunctions;
        foreach (var function in functions)
        {
            if (known.Find(KeyOf(function.Name)).IsFound) error ??= $"ERR Function {function.Name} already exists";
            known = known.Put(KeyOf(function.Name), Encoding.ASCII.GetBytes(name));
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
        foreach (var function in LibraryRecord.Read(record).Functions)
            x.SetTable(SystemTables.Functions, x.GetTable(SystemTables.Functions).Put(KeyOf(function.Name), name));
        x.SetTable(SystemTables.Libraries, x.GetTable(SystemTables.Libraries).Put(name, record));
    }

    /// <summary>Removes a library and its functions. Returns false if it does not exist.</summary>
    public static bool Remove(ref Execution x, string name)
    {
        var (libraries, functions) = (x.GetTable(SystemTables.Libraries), x.GetTable(SystemTables.Functions));
        var cursor = libraries.Find(Encoding.UTF8.GetBytes(name));
        if (!cursor.IsFound) return false;
        foreach (var function in LibraryRecord.Read(cursor.Value).Functions)
        {
            x.Budget.ChargeBytes(Limits.ElementWriteBytes);
            functions = functions.Remove(KeyOf(function.Name));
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
