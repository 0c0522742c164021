using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// A log command whose first argument is one encoded script command, or another that <see cref="Operation.NeedsCaller"/>. The script may
/// write to any key (rule R24).
/// </summary>
internal abstract class ScriptEnvelope : Operation
{
    private protected const string Malformed = "ERR malformed script";

    private protected ScriptEnvelope(int code, string line, string summary) : base(
        code, "scripting", line, summary, CommandFlags.Write | CommandFlags.Script | CommandFlags.Nondeterministic | CommandFlags.Composed,
        KeySpec.WholeStore)
    {
    }

    /// <summary>Returns the script in an envelope that has passed its check.</summary>
    public static OperationFrame ScriptIn(RequestArguments arguments)
    {
        var script = arguments[1];
        Invariant.Holds(new OperationReader().TryRead(ref script, out var command));
        return command;
    }

    internal override string? CheckAt(Features features, RequestArguments arguments)
    {
        var script = arguments[1];
        return new OperationReader().TryRead(ref script, out var command) && script.IsEmpty
            && command.Operation.NeedsCaller && command.Operation.Level <= features.Level && command.IsDecodableAt(features)
            && command.ValueBytesMax <= features.ValueBytesMax
            ? command.Operation.Validate(command.Arguments, Limits.KeyBytesMax, features.ValueBytesMax, features)
            : Malformed;
    }

    /// <summary>A transaction may contain a malformed envelope. It wraps nothing, and fails when it is executed.</summary>
    private protected sealed override ReadOnlySpan<byte> EncodedInnerCommands(RequestArguments arguments) =>
        CheckAt(Features.Current, arguments) is null ? arguments[1] : default;

    /// <param name="x">The execution of the envelope.</param>
    /// <param name="caller">The user whose permissions limit the script; null for no limit.</param>
    private protected static void RunScript(ref Execution x, User? caller)
    {
        var command = ScriptIn(x.Arguments);
        var outerMayWriteAnyKey = x.MayWriteAnyKey;
        x.MayWriteAnyKey = true;
        x.Caller = caller;
        x.Enter(command);
        command.Operation.Apply(ref x);
        x.Caller = null;
        x.MayWriteAnyKey = outerMayWriteAnyKey;
    }
}
