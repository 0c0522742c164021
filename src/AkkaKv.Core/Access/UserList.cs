using System.Collections.Immutable;
using System.Text;

namespace AkkaKv.Core.Access;

/// <summary>
/// All users: part of the replicated state, so that a change holds at all servers. Immutable. As long as nobody has changed anything, the
/// state has none, and servers go by their configuration.
/// </summary>
public sealed class UserList
{
    /// <summary>All lines together: so much is read in a few milliseconds, and travels with every change before the first.</summary>
    public const int TextBytesMax = 1024 * 1024;

    private readonly ImmutableSortedDictionary<string, User> _users;
    private readonly int _length;

    private UserList(ImmutableSortedDictionary<string, User> users, int length) => (_users, _length) = (users, length);

    /// <summary>Everybody may do everything.</summary>
    public static UserList Open { get; } = new UserList(ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal), 0)
        .With(CreateUser(User.DefaultName, "on", "nopass", "~*", "&*", "+@all"));

    /// <summary>Everybody may do everything who has the password.</summary>
    public static UserList WithPassword(string password) =>
        Open.With(CreateUser(User.DefaultName, "on", "#" + User.HashOf(Encoding.UTF8.GetBytes(password)), "~*", "&*", "+@all"));

    /// <summary>In the order of their names.</summary>
    public IEnumerable<User> Users => _users.Values;

    /// <summary>Null for nobody.</summary>
    public User? Find(string name) => _users.GetValueOrDefault(name);

    /// <summary>
    /// The users of a text: lines as <see cref="User.ToString"/> writes them; empty ones and those that begin with # do not count.
    /// </summary>
    /// <param name="text">What a file says, as Latin-1.</param>
    /// <param name="users">The result: with the default user, who may do everything if no line is about him.</param>
    /// <returns>What is wrong, for an operator; null for nothing.</returns>
    public static string? Read(string text, out UserList users)
    {
        users = Open;
        if (text.Length > TextBytesMax) return $"users cannot take more than {TextBytesMax} bytes";
        var read = Open;
        var named = new SortedSet<string>(StringComparer.Ordinal);
        var number = 0;
        foreach (var line in text.Split('\n'))
        {
            number++;
            var tokens = line.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            if (tokens.Length == 0 || tokens[0][0] == '#') continue;
            if (tokens.Length < 2 || tokens[0] != "user") return $"line {number} should begin with 'user' and a name";
            if (!named.Add(tokens[1])) return $"line {number}: the user '{tokens[1]}' comes twice";
            if (Join(tokens.AsSpan(2), out var rules) is { } open) return $"line {number}: {open}";
            if (new User(tokens[1]).Change(rules, out var user) is { } problem) return $"line {number}: {problem}";
            read = read.With(user);
        }

        users = read;
        return null;
    }

    /// <summary>Puts rules in parentheses together that stand in several arguments.</summary>
    /// <returns>What is wrong; null for nothing.</returns>
    public static string? Join(ReadOnlySpan<string> arguments, out List<string> rules)
    {
        rules = [];
        string? open = null;
        foreach (var argument in arguments)
        {
            if (open is null && !argument.StartsWith('('))
            {
                rules.Add(argument);
                continue;
            }

            open = open is null ? argument : open + ' ' + argument;
            if (!argument.EndsWith(')')) continue;
            rules.Add(open);
            open = null;
        }

        return open is null ? null : $"Unmatched parenthesis in acl selector starting at '{open.Split(' ')[0]}'.";
    }

    /// <summary>The same with one user more, or another one of this name.</summary>
    public UserList With(User user) => new(_users.SetItem(user.Name, user), Without(user.Name)._length + user.ToString().Length + 1);

    /// <summary>The same without a user, whether there was one or not.</summary>
    public UserList Without(string name) =>
        Find(name) is { } user ? new(_users.Remove(name), _length - user.ToString().Length - 1) : this;

    /// <summary>It would take too much.</summary>
    public bool IsTooLong => _length > TextBytesMax;

    /// <summary>What <see cref="Read"/> reads.</summary>
    public override string ToString() => string.Concat(Users.Select(static user => user + "\n"));

    private static User CreateUser(string name, params string[] rules)
    {
        Invariant.Holds(new User(name).Change(rules, out var user) is null);
        return user;
    }
}
