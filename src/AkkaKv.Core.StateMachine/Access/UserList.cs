using System.Collections.Immutable;
using System.Text;

namespace AkkaKv.Core.Access;

/// <summary>
/// The immutable set of ACL users. It is part of the replicated state, so a change takes effect on all servers. Until the first change the
/// state has no list, and each server uses its configuration.
/// </summary>
public sealed class UserList
{
    /// <summary>
    /// The maximum size of the list as text. This much is parsed in a few milliseconds, which matters because the first change carries the
    /// whole configured list.
    /// </summary>
    public const int TextBytesMax = 1024 * 1024;

    private readonly ImmutableSortedDictionary<string, User> _users;
    private readonly Size _size;

    private UserList(ImmutableSortedDictionary<string, User> users, Size size) => (_users, _size) = (users, size);

    /// <summary>The list with only an unrestricted default user without a password.</summary>
    public static UserList Open { get; } = new UserList(ImmutableSortedDictionary.Create<string, User>(StringComparer.Ordinal), default)
        .With(CreateUser(User.DefaultName, "on", "nopass", "~*", "&*", "+@all"));

    /// <summary>Returns the list with only an unrestricted default user that requires a password.</summary>
    public static UserList WithPassword(string password) =>
        Open.With(CreateUser(User.DefaultName, "on", "#" + User.HashOf(Encoding.UTF8.GetBytes(password)), "~*", "&*", "+@all"));

    /// <summary>The users, ordered by name.</summary>
    public IEnumerable<User> Users => _users.Values;

    /// <summary>Returns the user with a name, or null.</summary>
    public User? Find(string name) => _users.GetValueOrDefault(name);

    /// <summary>
    /// Parses an ACL file, whose lines have the format of <see cref="User.ToString"/>. Empty lines and lines that begin with # are ignored.
    /// </summary>
    /// <param name="text">The contents of the file, as Latin-1.</param>
    /// <param name="users">The users. The default user is unrestricted unless a line defines it.</param>
    /// <returns>An error message for the operator, or null on success.</returns>
    public static string? Read(string text, out UserList users) => Read(text, Features.Current, out users);

    /// <summary>Parses an ACL file as the servers of a feature level do.</summary>
    internal static string? Read(string text, Features level, out UserList users) =>
        Parse(text, StringSplitOptions.TrimEntries, level, out users);

    /// <summary>
    /// Reads the users that shard 0 has sent. Nothing is trimmed, because the bytes 0x85 and 0xA0, which end many UTF-8 characters, are
    /// white space in Latin-1.
    /// </summary>
    internal static string? ReadUntrimmed(string text, Features level, out UserList users) =>
        Parse(text, StringSplitOptions.None, level, out users);

    /// <summary>Creates a list from stored users. Returns null if a name occurs twice, or if the default user is missing.</summary>
    internal static UserList? Restore(ImmutableArray<User> users)
    {
        var byName = ImmutableSortedDictionary.CreateBuilder<string, User>(StringComparer.Ordinal);
        var size = default(Size);
        foreach (var user in users)
        {
            if (!byName.TryAdd(user.Name, user)) return null;
            size = size.Plus(user, 1);
        }

        return byName.ContainsKey(User.DefaultName) ? new UserList(byName.ToImmutable(), size) : null;
    }

    /// <summary>Returns true if both lists have the same users, with the same rules in the same order.</summary>
    internal bool IsSameAs(UserList other) => UserCodec.Encode(this).AsSpan().SequenceEqual(UserCodec.Encode(other));

    private static string? Parse(string text, StringSplitOptions trimming, Features level, out UserList users)
    {
        users = Open;
        if (text.Length > TextBytesMax) return $"users cannot take more than {TextBytesMax} bytes";
        var read = Open;
        var named = new SortedSet<string>(StringComparer.Ordinal);
        var number = 0;
        foreach (var line in text.Split('\n'))
        {
            number++;
            var tokens = line.Split(' ', StringSplitOptions.RemoveEmptyEntries | trimming);
            if (tokens.Length == 0 || tokens[0][0] == '#') continue;
            if (tokens.Length < 2 || tokens[0] != "user") return $"line {number} should begin with 'user' and a name";
            if (!named.Add(tokens[1])) return $"line {number}: the user '{tokens[1]}' comes twice";
            if (Join(tokens.AsSpan(2), out var rules) is { } open) return $"line {number}: {open}";
            if (new User(tokens[1]).Change(rules, level, out var user) is { } problem) return $"line {number}: {problem}";
            read = read.With(user);
        }

        users = read;
        return null;
    }

    /// <summary>Joins selectors in parentheses that span several arguments.</summary>
    /// <returns>An error message, or null on success.</returns>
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

    /// <summary>Returns the list with a user added or replaced.</summary>
    public UserList With(User user) => new(_users.SetItem(user.Name, user), Without(user.Name)._size.Plus(user, 1));

    /// <summary>Returns the list without a user. An unknown name is ignored.</summary>
    public UserList Without(string name) =>
        Find(name) is { } user ? new(_users.Remove(name), _size.Plus(user, -1)) : this;

    /// <summary>The heap bytes of the list by a formula, so that all replicas agree on them.</summary>
    internal long MemoryBytes => _size.MemoryBytes;

    /// <summary>True if the list exceeds <see cref="TextBytesMax"/>.</summary>
    public bool IsTooLong => _size.TextBytes > TextBytesMax;

    /// <summary>Returns the lines of ACL LIST, see <see cref="User.ToString"/>.</summary>
    public override string ToString() => string.Concat(Users.Select(static user => user + "\n"));

    private static User CreateUser(string name, params string[] rules)
    {
        Invariant.Holds(new User(name).Change(rules, out var user) is null);
        return user;
    }

    private readonly record struct Size(int TextBytes, long MemoryBytes)
    {
        /// <summary>Adds a user, or subtracts one if the sign is -1.</summary>
        public Size Plus(User user, int sign)
        {
            const long UserBytes = 256, SelectorBytes = 128, RuleBytes = 160, BytesPerCharacter = 4;
            var (text, selectors) = (user.ToString().Length + 1, user.Selectors);
            var rules = user.Passwords.Length + selectors.Sum(static one => one.Commands.Length + one.Keys.Length + one.Channels.Length);
            var memory = UserBytes + (SelectorBytes * selectors.Length) + (RuleBytes * rules) + (BytesPerCharacter * text);
            return new Size(TextBytes + (sign * text), MemoryBytes + (sign * memory));
        }
    }
}
