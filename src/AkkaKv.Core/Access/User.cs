using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Resp;

namespace AkkaKv.Core.Access;

/// <summary>
/// Who a client says it is, how it proves that, and what it may do then. Immutable: what is changed is another user. The rules are those
/// of Redis's ACL SETUSER, but no password is ever kept: <c>#</c> and its hash (SHA-256, in hexadecimal digits) stand for it.
/// </summary>
public sealed record User(string Name)
{
    /// <summary>Who a client is before it says anything.</summary>
    public const string DefaultName = "default";

    private const int HashDigits = 64;
    private const int SelectorsMax = 32;
    private const int PasswordsMax = 32;

    /// <summary>Nobody can log in as a user who is not; who has, stays.</summary>
    public bool IsEnabled { get; private init; }

    /// <summary>Any password will do.</summary>
    public bool NeedsNoPassword { get; private init; }

    /// <summary>Hashes.</summary>
    public ImmutableArray<string> Passwords { get; private init; } = [];

    /// <summary>The first one is that of the user itself.</summary>
    public ImmutableArray<Selector> Selectors
    {
        get;
        private init => (field, IsUnrestricted, KeyPatternCount) =
            (value, value.Any(static selector => selector.AllowsAll), value.Sum(static selector => selector.Keys.Length));
    } = [Selector.None];

    /// <summary>How many of them a key may have to be held against.</summary>
    public int KeyPatternCount { get; private init; }

    /// <summary>Nothing need be checked.</summary>
    public bool IsUnrestricted { get; private init; }

    /// <summary>A client need not say who it is.</summary>
    public bool IsOpen => IsEnabled && NeedsNoPassword;

    /// <summary>Hash of a password, as it is kept.</summary>
    public static string HashOf(ReadOnlySpan<byte> password) => Convert.ToHexStringLower(SHA256.HashData(password));

    /// <summary>The rule in the form in which it may be kept and shown: without the password that may be in it.</summary>
    public static string WithoutPassword(string rule) => rule switch
    {
        ['>', ..] => "#" + HashOf(Encoding.Latin1.GetBytes(rule[1..])),
        ['<', ..] => "!" + HashOf(Encoding.Latin1.GetBytes(rule[1..])),
        _ => rule,
    };

    /// <summary>Takes the same time for all wrong ones.</summary>
    public bool IsPassword(ReadOnlySpan<byte> password)
    {
        var hash = Encoding.Latin1.GetBytes(HashOf(password));
        var isMatch = NeedsNoPassword;
        foreach (var one in Passwords) isMatch |= CryptographicOperations.FixedTimeEquals(hash, Encoding.Latin1.GetBytes(one));
        return isMatch && IsEnabled;
    }

    /// <summary>Null when the request is allowed. Every command of a client is looked at before anything else is done about it.</summary>
    /// <param name="command">What it is.</param>
    /// <param name="arguments">The arguments; the name does not matter.</param>
    public Denial? Authorize(CommandSpec command, RequestArguments arguments)
    {
        if (IsUnrestricted) return null;
        Denial? denial = null;
        foreach (var selector in Selectors)
        {
            if (selector.Authorize(command, arguments) is not { } selectorDenial) return null;
            if (denial is null || denial.Kind < selectorDenial.Kind) denial = selectorDenial;
        }

        return denial;
    }

    /// <summary>Whether the user may listen to a channel, or to a pattern for channels.</summary>
    public bool MaySubscribe(ReadOnlySpan<byte> channel, bool isPattern)
    {
        foreach (var selector in Selectors)
            if (selector.AllowsChannel(channel, isPattern)) return true;
        return false;
    }

    /// <summary>Whether the user may read all keys that begin so.</summary>
    public bool MayReadAll(ReadOnlySpan<byte> prefix)
    {
        foreach (var selector in Selectors)
            if (selector.AllowsPrefix(prefix)) return true;
        return false;
    }

    /// <summary>The same user with other rights and passwords.</summary>
    /// <param name="rules">Those of ACL SETUSER, one after another.</param>
    /// <param name="changed">This one, if the result says what is wrong: all rules hold, or none.</param>
    public string? Change(IEnumerable<string> rules, out User changed)
    {
        (changed, var user) = (this, this);
        foreach (var rule in rules)
        {
            var problem = rule.AsSpan().ContainsAnyInRange('\0', ' ') && rule[0] != '(' ? "Syntax error" : user.Add(rule, out user);
            if (problem is null or { Length: > 0 }) return $"Error in ACL SETUSER modifier '{rule}': {problem ?? "Syntax error"}";
        }

        changed = user;
        return null;
    }

    /// <summary>The line of ACL LIST, from which <see cref="UserList.Read"/> makes the same user.</summary>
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

    /// <summary>Null for no rule, otherwise what is wrong with it, "" for nothing.</summary>
    private string? Add(string rule, out User changed)
    {
        changed = this;
        switch (rule.ToLowerInvariant())
        {
            case "on": changed = this with { IsEnabled = true }; return "";
            case "off": changed = this with { IsEnabled = false }; return "";
            case "nopass": changed = this with { NeedsNoPassword = true, Passwords = [] }; return "";
            case "resetpass": changed = this with { NeedsNoPassword = false, Passwords = [] }; return "";
            case "clearselectors": changed = this with { Selectors = [Selectors[0]] }; return "";
            case "reset": changed = new User(Name); return "";
            case "sanitize-payload" or "skip-sanitize-payload": return ""; // What RESTORE gets is always looked at.
        }

        switch (rule)
        {
            case ['>' or '<', ..]: return Add(WithoutPassword(rule), out changed);
            case ['#' or '!', ..]: return AddHash(rule, out changed);
            case ['(', .., ')']:
                if (Selectors.Length == SelectorsMax) return "Too many selectors";
                var inner = Selector.None;
                foreach (var part in rule[1..^1].Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    if (inner.TryAdd(part, out inner) is var error and not "") return error;
                changed = this with { Selectors = Selectors.Add(inner) };
                return "";
        }

        var problem = Selectors[0].TryAdd(rule, out var root);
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
        return "";
    }
}
