using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>
/// A script together with what only its client's server knows, so that every replica gives the same result (rule R24): the permissions of
/// a user from that server's configuration, and the subscriber counts of the channels that the script names.
/// </summary>
internal sealed class ScriptInContext() : ScriptEnvelope(
    380, "SCRIPTINCONTEXT command user permissions subscribers", "Runs a script with what its client's server knows.")
{
    public override int Level => FeatureLevel.V3;

    /// <summary>Writes a script command in this envelope.</summary>
    /// <param name="writer">Receives the command.</param>
    /// <param name="script">The script command.</param>
    /// <param name="user">The user whose permissions limit the script; null for no limit.</param>
    /// <param name="permissions">The result of <see cref="PermissionsOf"/>; empty if the replicated state has a user list.</param>
    /// <param name="subscribers">The counts, as <see cref="SubscriberCounts.Write"/> encodes them.</param>
    public static void Write(
        OperationWriter writer, in OperationFrame script, string? user, ReadOnlySpan<byte> permissions, ReadOnlySpan<byte> subscribers)
    {
        var inner = new OperationWriter();
        inner.Write(script.Operation, script.Arguments, script.ValueBytesMax, script.Database);
        writer.Begin(OperationTable.Get<ScriptInContext>(), 4);
        writer.Add(inner.Written);
        writer.Add(Encoding.Latin1.GetBytes(user ?? ""));
        writer.Add(permissions);
        writer.Add(subscribers);
    }

    /// <summary>Encodes a user's permissions. Password hashes are left out, and every feature level reads the result.</summary>
    public static byte[] PermissionsOf(User user)
    {
        Invariant.Holds(user.Change(["resetpass"], out var withoutPasswords) is null);
        return UserArgument.Encode(UserList.Open.With(withoutPasswords), Features.V5);
    }

    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        base.CheckAt(features, arguments) ?? (SubscriberCounts.IsValid(arguments[4], ScriptIn(arguments).Arguments) ? null : Malformed);

    internal override void Run(ref Execution x)
    {
        x.Budget.ChargeBytes(x[3].Length);
        var caller = x[2].IsEmpty ? null : CallerOf(x, BoundedText.Latin1(x[2], UserList.TextBytesMax + 1));
        var counts = x[4].IsEmpty ? null : new SubscriberCounts(x[4], ScriptIn(x.Arguments).Arguments);
        x.Budget.ChargeElements(counts?.Count ?? 0);
        x.Log.Databases.Scripts.Subscribers = counts;
        RunScript(ref x, caller);
        x.Log.Databases.Scripts.Subscribers = null;
    }

    /// <summary>An ACL change that precedes the script in the log overrides the configuration. An unknown user may do nothing.</summary>
    private static User CallerOf(in Execution x, string name) =>
        (x.Log.Users ?? x.Log.Databases.Scripts.ConfiguredUsers.Parse(x[3], x.State!.Features))?.Find(name) ?? new User(name);
}
