using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>
/// The rules for items that do not depend on their data type. Staging applies them, and those of the type, to restores, imports and slot
/// moves. The verification of a snapshot or a backup applies the same, so a verified backup can be restored.
/// </summary>
internal static class ItemValidator
{
    /// <summary>The problem of an item that breaks any rule other than those for sizes, see <see cref="Describe"/>.</summary>
    public const string IsMalformed = "has a malformed value";

    /// <summary>Returns the problem of an item whose key or string value is too long, see <see cref="Describe"/>; otherwise null.</summary>
    public static string? FindSizeProblem(int keyBytes, int valueBytes) =>
        keyBytes > Limits.KeyBytesMax ? $"is longer than the {Limits.KeyBytesMax} bytes allowed"
        : valueBytes > Limits.UploadedValueBytesMax ? $"has a value of more than {Limits.UploadedValueBytesMax} bytes"
        : null;

    /// <summary>Returns true for a source under its own SHA-1. Otherwise EVALSHA would run another script than the client means.</summary>
    public static bool IsScript(ReadOnlySpan<byte> name, ReadOnlySpan<byte> source, Features features) =>
        name.Length == ScriptId.Length && source.Length <= features.ScriptBytesMax
        && ScriptId.Of(source) == ScriptId.FromBytes(name);

    /// <summary>Returns true for the name of a library and its <see cref="LibraryRecord"/>.</summary>
    public static bool IsLibrary(ReadOnlySpan<byte> name, ReadOnlySpan<byte> record) =>
        System.Text.Ascii.IsValid(name) && LibraryRecord.IsValid(record);

    /// <summary>Applies the additional rules for a field of one of the hashes in the system database.</summary>
    public static bool IsSystemField(ReadOnlySpan<byte> table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Features features) =>
        SystemTables.HoldsSources(table) ? IsScript(NameTree.In(key), value, features)
        : ModuleTable.Definitions.Table.HasName(table) ? ModuleTable.Definitions.IsValid(value)
        : !SystemTables.Libraries.HasName(table) || IsLibrary(NameTree.In(key), value);

    /// <summary>Returns an error message that names an item and its problem.</summary>
    public static string Describe(int database, ReadOnlySpan<byte> key, string problem) =>
        $"key '{BoundedText.Quote(key)}' in database {database} {problem}";
}
