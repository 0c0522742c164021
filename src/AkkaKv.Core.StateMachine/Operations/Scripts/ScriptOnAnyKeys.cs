using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// The envelope of a script that may write undeclared keys (rule R24). A script is first logged bare, and only reads of its declared keys
/// wait for it. If it writes another key, it is rolled back and counts as not executed, like the rest of its request. The submitter then
/// resubmits it in this envelope, for which all reads wait. The envelope also names a restricted user, whose permissions at that log
/// position limit the script.
/// </summary>
internal sealed class ScriptOnAnyKeys() : ScriptEnvelope(367, "SCRIPTONANYKEYS command [user]", "Runs a script that may write to any key.")
{
    /// <summary>Ends the replies of a request whose next script must be resubmitted in this envelope.</summary>
    public static ReadOnlySpan<byte> Mark => "|"u8;

    /// <summary>Wraps an encoded script.</summary>
    /// <param name="script">One command, as <see cref="OperationWriter"/> encodes it.</param>
    internal static void Write(OperationWriter writer, ReadOnlySpan<byte> script)
    {
        writer.Begin(OperationTable.Get<ScriptOnAnyKeys>(), 1);
        writer.Add(script);
    }

    /// <summary>Wraps a script that a client has just sent, see <see cref="OperationWriter.Write"/>.</summary>
    /// <param name="user">The user whose permissions limit the script; null for no limit.</param>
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
        RunScript(ref x, x.Count > 2 ? CallerOf(BoundedText.Latin1(x[2], UserList.TextBytesMax + 1), x.Log.Users) : null);

    /// <summary>A user that has been deleted in the meantime has no permissions.</summary>
    private static User CallerOf(string name, UserList? users) => users?.Find(name) ?? new User(name);
}
