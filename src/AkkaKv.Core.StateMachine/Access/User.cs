using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Resp;

namespace AkkaKv.Core.Access;

/// <summary>
/// An immutable ACL user with its passwords and permissions. The rules are those of Redis's ACL SETUSER. Passwords are stored only as
/// SHA-256 hashes, written as <c>#</c> and hexadecimal digits.
/// </summary>
public sealed record User(string Name)
{
    /// <summary>The user of a client that has not authenticated.</summary>
    public const string DefaultName = "default";

    private const int HashDigits = 64;
    private const int SelectorsMax = 32;
    private const int PasswordsMax = 32;

    /// <summary>
    /// True if clients may authenticate as this user. Disabling a user does not affect clients that are already authenticated.
    /// </summary>
    public bool IsEnabled { get; private init; }

    [Obsolete("Use IsEnabled.")]
    public bool IsOn => IsEnabled;

    /// <summary>True if any password is accepted.</summary>
    public bool NeedsNoPassword { get; private init; }

    /// <summary>The password hashes.</summary>
    public ImmutableArray<string> Passwords { get; private init; } = [];

    /// <summary>The selectors, starting with the root selector.</summary>
    public ImmutableArray<Selector> Selectors
    {
        get;
        private init
        {
            field = value;
            IsUnrestricted = value.Any(static selector => selector.AllowsAll);
            KeyPatternCount = value.Sum(static selector => selector.Keys.Length);
        }
    } = [Selector.None];

    /// <summary>The number of key patterns in all selectors, which bounds the work of checking one key.</summary>
    public int KeyPatternCount { get; private init; }

    [Obsolete("Use KeyPatternCount.")]
    public int KeyPatterns => KeyPatternCount;

    /// <summary>True if the user may do everything, so that authorization can be skipped.</summary>
    public bool IsUnrestricted { get; private init; }

    [Obsolete("Use IsUnrestricted.")]
    public bool MayDoAll => IsUnrestricted;

    /// <summary>True if a client can act as this user without authenticating.</summary>
    public bool IsOpen => IsEnabled && NeedsNoPassword;

    /// <summary>Creates a user from its stored parts. Returns null if it has no root selector.</summary>
    internal static User? Restore(
        string name, bool isEnabled, bool needsNoPassword, ImmutableArray<string> passwords, ImmutableArray<Selector> selectors) =>
        selectors.IsEmpty
            ? null
            : new(name) { IsEnabled = isEnabled, NeedsNoPassword = needsNoPassword, Passwords = passwords, Selectors = selectors };

    /// <summary>Returns a user with the same permissions, see <see cref="Selector.WithoutRedundantKeys"/>.</summary>
    internal User WithoutRedundantKeys() => this with { Selectors = [.. Selectors.Select(static one => one.WithoutRedundantKeys())] };

    /// <inheritdoc cref="Selector.WithCommands"/>
    internal User WithCommands(Func<CommandRule, IEnumerable<CommandRule>> replace) =>
        this with { Selectors = [.. Selectors.Select(one => one.WithCommands(replace))] };

    /// <summary>Returns the stored form of a password.</summary>
    public static string HashOf(ReadOnlySpan<byte> password) => BoundedText.Hex(SHA256.HashData(password));

    /// <summary>Returns the rule with any clear-text password replaced by its hash, so that it may be stored and shown.</summary>
    public static string WithoutPassword(string rule) => rule switch
    {
        ['>', ..] => "#" + HashOf(Encoding.Latin1.GetBytes(rule[1..])),
        ['<', ..] => "!" + HashOf(Encoding.Latin1.GetBytes(rule[1..])),
        _ => rule,
    };

    /// <summary>Returns true if the password is correct and the user is enabled. The hashes are compared in constant time.</summary>
    public bool IsPassword(ReadOnlySpan<byte> password)
    {
        var hash = Encoding.Latin1.GetBytes(HashOf(password));
        var isMatch = NeedsNoPassword;
        foreach (var one in Passwords) isMatch |= CryptographicOperations.FixedTimeEquals(hash, Encoding.Latin1.GetBytes(one));
        return isMatch && IsEnabled;
    }

    /// <summary>
    /// Returns null if the request is allowed; otherwise the most specific denial. Every client command is authorized before any other
    /// processing.
    /// </summary>
    /// <param name="command">The command.</param>
    /// <param name="arguments">The arguments. The command name among them is ignored.</param>
    internal Denial? Authorize(CommandSpec command, RequestArguments arguments) =>
        IsUnrestricted ? null : Authorize(command, arguments, command.ReachIn(arguments));

    /// <inheritdoc cref="Authorize(CommandSpec, RequestArguments)"/>
    /// <param name="command">The command.</param>
    /// <param name="arguments">The arguments.</param>
    /// <param name="reach">The keys that the request reaches without naming them; null if there are none.</param>
    internal Denial? Authorize(CommandSpec command, RequestArguments arguments, KeyReach? reach) =>
        Authorize(command, arguments, reach, out _);

    /// <summary>Also returns the work of the check, in comparisons of a byte, so that a command in the log can be charged for it.</summary>
    internal Denial? Authorize(CommandSpec command, RequestArguments arguments, KeyReach? reach, out long comparisons)
    {
        comparisons = 0;
        if (IsUnrestricted) return null;
        Denial? denial = null;
        foreach (var selector in Selectors)
        {
            if (selector.Authorize(command, arguments, reach, ref comparisons) is not { } selectorDenial) return null;
            if (denial is null || denial.Kind < selectorDenial.Kind) denial = selectorDenial;
        }

        return denial;
    }

    /// <summary>Returns true if the user may subscribe to a channel or channel pattern.</summary>
    public bool MaySubscribe(ReadOnlySpan<byte> channel, bool isPattern)
    {
        foreach (var selector in Selectors)
            if (selector.AllowsChannel(channel, isPattern)) return true;
        return false;
    }

    [Obsolete("Use MaySubscribe.")]
    public bool MayHear(ReadOnlySpan<byte> channel, bool isPattern) => MaySubscribe(channel, isPattern);

    /// <summary>Returns true if the user may read all keys with this prefix.</summary>
    public bool MayReadAll(ReadOnlySpan<byte> prefix) => MayAccessAll(prefix, KeyRights.Read);

    /// <summary>Returns true if any selector allows the keys with a prefix. That alone does not authorize a command (rule R39).</summary>
    internal bool MayAccessAll(ReadOnlySpan<byte> prefix, KeyRights rights)
    {
        foreach (var selector in Selectors)
            if (selector.AllowsPrefix(prefix, rights)) return true;
        return false;
    }

    /// <summary>Returns true if the user may know whether a key exists.</summary>
    internal bool MayKnowOf(ReadOnlySpan<byte> key)
    {
        foreach (var selector in Selectors)
            if (selector.AllowsKey(key)) return true;
        return false;
    }

    /// <summary>Applies ACL SETUSER rules, all or none. Returns an error message, or null on success.</summary>
    /// <param name="rules">The rules, in order.</param>
    /// <param name="changed">The modified user; this user after an error.</param>
    public string? Change(IEnumerable<string> rules, out User changed) => Change(rules, Features.Current, out changed);

    /// <summary>Applies ACL SETUSER rules as the servers of a feature level do.</summary>
    internal string? Change(IEnumerable<string> rules, Features level, out User changed)
    {
        changed = this;
        var user = this;
        foreach (var rule in rules)
        {
            var problem = rule.AsSpan().ContainsAnyInRange('\0', ' ') && rule[0] != '('
                ? Selector.SyntaxError
                : user.Add(level.HasModuleCategories ? rule : LegacyCategories.Hide(rule), out user);
            if (problem is not null) return $"Error in ACL SETUSER modifier '{rule}': {problem}";
        }

        changed = user;
        return null;
    }

    /// <summary>
    /// Returns the user's line of ACL LIST. <see cref="UserList.Read(string, out UserList)"/> may refuse it, or read other permissions
    /// from it.
    /// </summary>
    public override string ToString()
    {
        var line = new StringBuilder("user ").Append(Name).Append(IsEnabled ? " on" : " off").Append(NeedsNoPassword ? " nopass" : "");
        foreach (var password in Passwords) line.Append(" #").Append(password);
        Append(line.Append(' '), Selectors[0]);
        foreach (var selector in Selectors.AsSpan()[1..]) Append(line.Append(" ("), selector).Append(')');
        return line.ToString();
    }

    private static StringBuilder Append(StringBuilder line, Selector selector)
    {
        if (!selector.Keys.IsEmpty) line.Append(selector.KeysText).Append(' ');
        if (selector.Channels is not [{ IsAll: true }]) line.Append("resetchannels ");
        if (!selector.Channels.IsEmpty) line.Append(selector.ChannelsText).Append(' ');
        return line.Append(selector.CommandsText);
    }

    /// <summary>Applies one rule. Returns the reason for a failure; null on success.</summary>
    private string? Add(string rule, out User changed)
    {
        changed = this;
        switch (rule.ToLowerInvariant())
        {
            case "on": changed = this with { IsEnabled = true }; return null;
            case "off": changed = this with { IsEnabled = false }; return null;
            case "nopass": changed = this with { NeedsNoPassword = true, Passwords = [] }; return null;
            case "resetpass": changed = this with { NeedsNoPassword = false, Passwords = [] }; return null;
            case "clearselectors": changed = this with { Selectors = [Selectors[0]] }; return null;
            case "reset": changed = new User(Name); return null;
            case "sanitize-payload" or "skip-sanitize-payload": return null; // RESTORE payloads are always validated.
        }

        switch (rule)
        {
            case ['>' or '<', ..]: return Add(WithoutPassword(rule), out changed);
            case ['#' or '!', ..]: return AddHash(rule, out changed);
            case ['(', .., ')']:
                if (Selectors.Length == SelectorsMax) return "Too many selectors";
                var inner = Selector.None;
                foreach (var part in rule[1..^1].Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    if (inner.Add(part, out inner) is { } error) return error;
                changed = this with { Selectors = Selectors.Add(inner) };
                return null;
        }

        var problem = Selectors[0].Add(rule, out var root);
        changed = this with { Selectors = Selectors.SetItem(0, root) };
        return problem;
    }

    private string? AddHash(string rule, out User changed)
    {
        changed = this;
        var hash = rule[1..];
        if (hash.Length != HashDigits || !hash.All(char.IsAsciiHexDigitLower))
            return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";
        var isKnown = Passwords.Contains(hash);
        if (rule[0] == '!' && !isKnown) return "The password you are trying to remove from the user does not exist";
        if (rule[0] == '#' && !isKnown && Passwords.Length == PasswordsMax) return "Too many passwords";
        if (rule[0] == '!') changed = this with { Passwords = Passwords.Remove(hash) };
        else changed = this with { NeedsNoPassword = false, Passwords = isKnown ? Passwords : Passwords.Add(hash) };
        return null;
    }
}
