using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>Creates or changes a user. Passwords are logged as hashes.</summary>
internal sealed class SetUser() : UsersOperation(370, "ACL|SETUSER users username [rule ...]", "Creates or changes a user.")
{
    /// <summary>Any change copies and measures all of the user's rules.</summary>
    private const int WorkPerCharacter = 6;

    private const int RulesMax = 1024;
    private const int RuleBytesMax = 64 * 1024;

    internal override string? CheckAt(Features features, RequestArguments arguments)
    {
        if (arguments.Count > RulesMax) return "ERR too many rules for one user";
        var bytes = 0;
        for (var i = 3; i < arguments.Count; i++) bytes += arguments[i].Length;
        if (bytes > RuleBytesMax) return "ERR the rules of one user are too long";
        if (arguments[3].IsEmpty || arguments[3].IndexOfAnyInRange((byte)0, (byte)' ') >= 0)
            return "ERR Usernames can't contain spaces or null characters";
        return base.CheckAt(features, arguments);
    }

    private protected override void Change(ref Execution x, UserList users)
    {
        var name = BoundedText.Latin1(x[3], RuleBytesMax);
        var tokens = new string[x.Count - 4];
        for (var i = 0; i < tokens.Length; i++) tokens[i] = BoundedText.Latin1(x[i + 4], RuleBytesMax);
        var user = users.Find(name) ?? new User(name);
        if (x.Features.ChargesAllWork) x.Budget.ChargeBytes((long)WorkPerCharacter * user.ToString().Length);
        var problem = UserList.Join(tokens, out var rules) ?? user.Change(rules, x.Features, out user);
        var changed = problem is null ? users.With(user) : users;
        if (changed.IsTooLong) problem = "there are too many users";
        if (problem is not null)
        {
            x.Reply.Error("ERR " + problem);
            return;
        }

        x.Log.Users = changed;
        x.Reply.Ok();
    }
}

internal sealed class DeleteUser() : UsersOperation(371, "ACL|DELUSER users username [username ...]", "Removes users.")
{
    private protected override void Change(ref Execution x, UserList users)
    {
        var removed = 0;
        for (var i = 3; i < x.Count; i++)
        {
            if (x[i].SequenceEqual("default"u8))
            {
                x.Reply.Error("ERR The 'default' user cannot be removed");
                return;
            }
        }

        for (var i = 3; i < x.Count; i++)
        {
            var name = BoundedText.Latin1(x[i], UserList.TextBytesMax + 1);
            removed += users.Find(name) is null ? 0 : 1;
            users = users.Without(name);
        }

        x.Log.Users = users;
        x.Reply.Integer(removed);
    }
}

internal sealed class LoadUsers() : UsersOperation(372, "ACL|LOAD users", "Replaces all users.")
{
    private protected override void Change(ref Execution x, UserList users)
    {
        if (UserArgument.Decode(x[2], x.Features, out users) is null) x.Log.Users = users;
        x.Reply.Ok();
    }
}

/// <summary>
/// The logged form of an ACL command. The first argument lists the users in the origin's configuration, which apply until the first change
/// to any user. In a deployment, the configuration of shard 0 takes precedence.
/// </summary>
internal abstract class UsersOperation(int code, string line, string summary) : Operation(
    code, "server", line, summary,
    CommandFlags.Write | CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.Composed | CommandFlags.ChangesUsers, KeySpec.None)
{
    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        UserArgument.Decode(arguments[2], features, out _) is { } problem ? "ERR " + problem : null;

    internal sealed override void Run(ref Execution x)
    {
        if (!x.TryBeginDefinitionChange()) return;
        var users = x.Log.Users ?? x.FindConfiguredUsers();
        x.Budget.ChargeElements(x[2].Length / Limits.ElementBytes);
        if (users is null) Invariant.Holds(UserArgument.Decode(x[2], x.Features, out users) is null);
        Change(ref x, users!);
    }

    private protected abstract void Change(ref Execution x, UserList users);
}
