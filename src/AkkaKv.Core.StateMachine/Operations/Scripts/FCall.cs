using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

internal sealed class FCall() : FunctionCall(354, "FCALL", "Calls a function.", WritesData);

internal sealed class FCallRo() : FunctionCall(355, "FCALL_RO", "Calls a function that only reads.", CommandFlags.ReadOnly);

/// <summary>
/// FCALL and FCALL_RO. A library is run again for each call and keeps no state, so that all replicas agree whatever they ran before.
/// </summary>
internal abstract class FunctionCall(int code, string name, string summary, CommandFlags flags) : ScriptOperation(
    code, name + " function numkeys [key ...] [arg ...]", summary, flags)
{
    private protected sealed override string InvalidKeyCount => "ERR Bad number of keys provided";

    private protected sealed override void Run(ref Execution x, ScriptEngine engine)
    {
        // A key has at least one byte for three of the name, so a long name need not be converted to find that it is absent.
        var functions = x.GetTable(SystemTables.Functions);
        var owner = x[1].Length / 3 > functions.Elements.Bytes ? default : functions.Find(Libraries.KeyOf(x[1]));
        if (!owner.IsFound)
        {
            x.Reply.Error("ERR Function not found");
            return;
        }

        var library = LibraryRecord.Read(x.GetTable(SystemTables.Libraries).Find(owner.Value).Value);
        if (engine.Compiled.Open(ref x, library.Source, isLibrary: true) is { } compiled)
            engine.Run(ref x, compiled, BoundedText.Name(x[1]), Is(CommandFlags.ReadOnly));
    }
}
