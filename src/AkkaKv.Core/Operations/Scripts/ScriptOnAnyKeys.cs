using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// A script that writes to keys which it does not name (rule R24). A script first comes into the log by itself, and reads wait for it on
/// the keys that it names. If it goes beyond them, it is taken back and counts as not executed, like all that follows it in its request;
/// whoever submitted it submits the rest again, with this around the script, and all reads wait.
/// So does a script of a user who may not do everything: what it calls is held against his rights at this place in the log.
/// </summary>
public sealed class ScriptOnAnyKeys() : ScriptEnvelope(367, "SCRIPTONANYKEYS command [user]", "Runs a script that may write to any key.")
{
    /// <summary>Stands in the place of a reply, as the last of its request: the script has to come again in this.</summary>
    public static ReadOnlySpan<byte> Mark => "|"u8;

    /// <summary>Writes it around a script.</summary>
    /// <param name="script">One command, as <see cref="OperationWriter"/> wrote it.</param>
    internal static void Write(OperationWriter writer, ReadOnlySpan<byte> script)
    {
        writer.Begin(OperationTable.Get<ScriptOnAnyKeys>(), 1);
        writer.Add(script);
    }

    /// <summary>The same around one that a client has just sent, see <see cref="OperationWriter.Write"/>.</summary>
    /// <param name="user">Whose rights it has; null for all.</param>
    public static void Write(
        OperationWriter writer, Operation script, RequestArguments arguments, int valueBytesMax, int database, string? user = null)
    {
        var inner = new OperationWriter();
        inner.Write(script, arguments, valueBytesMax, database);
        if (user is null)
        {
            Write(writer, inner.Written);
            return;
        }

        writer.Begin(OperationTable.Get<ScriptOnAnyKeys>(), 2);
        writer.Add(inner.Written);
        writer.Add(Encoding.Latin1.GetBytes(user));
    }

    internal override void Run(ref Execution x) =>
        RunScript(ref x, x.Count > 2 ? CallerOf(Encoding.Latin1.GetString(x[2]), x.Users) : null);

    /// <summary>Who was removed meanwhile may do nothing.</summary>
    private static User CallerOf(string name, UserList? users) => users?.Find(name) ?? new User(name);
}
