using System.Collections.Immutable;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Access;

/// <summary>
/// An immutable ACL selector: command rules, key patterns and channel patterns that apply together. A user has a root selector and may have
/// more. A request is allowed if any one selector allows it.
/// </summary>
public sealed record Selector
{
    /// <summary>The maximum length of a pattern.</summary>
    public const int PatternBytesMax = Glob.ShortPatternBytesMax;

    internal const string SyntaxError = "Syntax error";

    /// <summary>The maximum number of command rules, of key patterns and of channel patterns.</summary>
    private const int RulesMax = 1024;

    /// <summary>
    /// The limit on byte comparisons for one request, about ten milliseconds. A request that needs more is denied, so that long keys and
    /// pathological patterns cannot delay other clients.
    /// </summary>
    private const int StepsMax = 4_000_000;

    /// <summary>The work of looking at one rule, in comparisons of a byte.</summary>
    private const int ComparisonsPerRule = 8;

    private const string TooMany = "Too many rules for one user";

    /// <summary>The selector that allows nothing.</summary>
    public static readonly Selector None = new();

    /// <summary>The selector that allows everything.</summary>
    public static readonly Selector All = new()
    {
        Commands = [CommandRule.ForAll(isAllowed: true)],
        Keys = [new KeyPattern(NamePattern.All, KeyRights.Both)],
        Channels = [NamePattern.All],
    };

    /// <summary>The command rules. The last matching rule decides.</summary>
    public ImmutableArray<CommandRule> Commands { get; private init; } = [CommandRule.ForAll(isAllowed: false)];

    public ImmutableArray<KeyPattern> Keys { get; private init; } = [];

    public ImmutableArray<NamePattern> Channels { get; private init; } = [];

    /// <summary>True if the selector allows all commands, keys and channels.</summary>
    public bool AllowsAll => Commands is [{ IsAllowed: true }] && AllowsAllKeys(KeyRights.Both) && AllowsAllChannels;

    private bool AllowsAllChannels => Channels is [{ IsAll: true }];

    public string CommandsText => string.Join(' ', Commands.Select(static rule => rule.Text));

    public string KeysText => string.Join(' ', Keys);

    public string ChannelsText => string.Join(' ', Channels.Select(static pattern => "&" + pattern.Text));

    /// <summary>Creates a selector from its stored parts. Returns null if it lacks the command rule that every selector has.</summary>
    internal static Selector? Restore(
        ImmutableArray<CommandRule> commands, ImmutableArray<KeyPattern> keys, ImmutableArray<NamePattern> channels) =>
        commands is [{ AppliesToAll: true }, ..] ? new() { Commands = commands, Keys = keys, Channels = channels } : null;

    /// <summary>Returns the selector without the key patterns that <c>~*</c> makes redundant. No rule may add one after that.</summary>
    internal Selector WithoutRedundantKeys() => AllowsAllKeys(KeyRights.Both) ? this with { Keys = All.Keys } : this;

    /// <summary>Returns the selector with each command rule replaced by any number of others.</summary>
    internal Selector WithCommands(Func<CommandRule, IEnumerable<CommandRule>> replace)
    {
        var rules = new List<CommandRule>();
        foreach (var rule in Commands.SelectMany(replace))
        {
            rules.RemoveAll(old => old.IsReplacedBy(rule));
            rules.Add(rule);
        }

        return this with { Commands = [.. rules] };
    }

    public bool AllowsAllKeys(KeyRights rights)
    {
        foreach (var pattern in Keys)
            if (pattern.Pattern.IsAll && (pattern.Rights & rights) == rights) return true;
        return false;
    }

    /// <summary>
    /// Adds a rule. Returns an empty string on success, null for a syntax error, and otherwise the reason for the failure.
    /// </summary>
    public string? TryAdd(string rule, out Selector changed) => Add(rule, out changed) switch
    {
        null => "",
        SyntaxError => null,
        var reason => reason,
    };

    /// <summary>Adds a rule. Returns the reason for a failure; null on success.</summary>
    internal string? Add(string rule, out Selector changed)
    {
        changed = this;
        switch (rule.ToLowerInvariant())
        {
            case "allcommands": return Add("+@all", out changed);
            case "nocommands": return Add("-@all", out changed);
            case "allkeys" or "~*": changed = this with { Keys = [new KeyPattern(NamePattern.All, KeyRights.Both)] }; return null;
            case "resetkeys": changed = this with { Keys = [] }; return null;
            case "allchannels" or "&*": changed = this with { Channels = [NamePattern.All] }; return null;
            case "resetchannels": changed = this with { Channels = [] }; return null;
        }

        if (rule.Length == 0 || rule.Length > PatternBytesMax) return SyntaxError;
        return rule[0] switch
        {
            '+' or '-' => AddCommand(rule, out changed),
            '~' or '%' => AddKeys(rule, out changed),
            '&' => AddChannels(rule[1..], out changed),
            _ => SyntaxError,
        };
    }

    /// <summary>Returns null if the request is allowed; otherwise the reason for the denial. Adds its work to a count.</summary>
    internal Denial? Authorize(CommandSpec command, RequestArguments arguments, KeyReach? reach, ref long comparisons)
    {
        if (command.ImpliedCommand(arguments) is { } implied && Authorize(implied, arguments, reach: null, ref comparisons) is { } denial)
            return denial;
        var isAllowed = false;
        for (var i = Commands.Length - 1; i >= 0; i--)
        {
            comparisons += ComparisonsPerRule;
            if (!Commands[i].Matches(command, arguments)) continue;
            isAllowed = Commands[i].IsAllowed;
            break;
        }

        if (!isAllowed && !command.Is(CommandFlags.NoAuth)) return new(DenialKind.Command, command.Name);
        var (keySteps, channelSteps) = (StepsMax, StepsMax);
        var result = AuthorizeKeys(command, arguments, ref keySteps) ?? AuthorizeReach(reach)
            ?? AuthorizeChannels(command, arguments, ref channelSteps);
        var passes = 1L + (reach?.Prefixes.Count ?? 0);
        comparisons += (2L * StepsMax) - keySteps - channelSteps + (ComparisonsPerRule * passes * Keys.Length);
        return result;
    }

    /// <summary>
    /// Returns true if a channel may be subscribed or published to. A subscription pattern must equal one of the allowed patterns.
    /// </summary>
    public bool AllowsChannel(ReadOnlySpan<byte> name, bool isPattern)
    {
        if (AllowsAllChannels) return true;
        var steps = StepsMax;
        return AllowsChannel(name, isPattern, ref steps);
    }

    /// <summary>Returns true if all keys with this prefix may be read.</summary>
    public bool AllowsPrefix(ReadOnlySpan<byte> prefix) => AllowsPrefix(prefix, KeyRights.Read);

    /// <summary>Returns true if some access to a key is allowed, if only to its metadata.</summary>
    internal bool AllowsKey(ReadOnlySpan<byte> key)
    {
        var steps = StepsMax;
        return AllowsKey(key, KeyRights.None, ref steps);
    }

    internal bool AllowsPrefix(ReadOnlySpan<byte> prefix, KeyRights rights)
    {
        foreach (var pattern in Keys)
            if ((pattern.Rights & rights) == rights && pattern.Pattern.Covers(prefix)) return true;
        return false;
    }

    private bool AllowsKey(ReadOnlySpan<byte> key, KeyRights permissions, ref int steps)
    {
        foreach (var pattern in Keys)
            if ((pattern.Rights & permissions) == permissions && pattern.Pattern.Matches(key, ref steps)) return true;
        return false;
    }

    private bool AllowsChannel(ReadOnlySpan<byte> name, bool isPattern, ref int steps)
    {
        foreach (var pattern in Channels)
            if (isPattern ? pattern.Is(name) : pattern.Matches(name, ref steps)) return true;
        return false;
    }

    private Denial? AuthorizeKeys(CommandSpec command, RequestArguments arguments, ref int steps)
    {
        if (command.Keys.First == 0 || !command.Accepts(arguments.Count) || AllowsAllKeys(KeyRights.Both)) return null;
        var all = command.PermissionsIn(arguments);
        var first = command.Keys.FirstIn(arguments);
        var last = command.Keys.LastIn(arguments);
        var target = command.Keys.DestinationIn(arguments);
        for (var i = first; i <= last && i < arguments.Count; i += command.Keys.Step)
            if (!AllowsKey(arguments[i], command.PermissionsFor(i == first, i == last, all), ref steps)) return Deny(arguments[i]);
        if (target > 0 && !AllowsKey(arguments[target], KeyRights.Write, ref steps)) return Deny(arguments[target]);
        if (AllowsAllKeys(KeyRights.Read) || command.UndeclaredKeyOption(arguments) is not { } option) return null;
        return new(DenialKind.ManyKeys, option);
    }

    private Denial? AuthorizeReach(KeyReach? reach)
    {
        if (reach is null) return null;
        foreach (var pattern in Keys)
            if (reach.GrantedBy is { } grant && pattern.Pattern.Is(grant) && (pattern.Rights & reach.Rights) == reach.Rights) return null;
        foreach (var prefix in reach.Prefixes)
        {
            // One pattern may allow reading a prefix, and another writing it.
            if (!AllowsPrefix(prefix, reach.Rights & KeyRights.Read) || !AllowsPrefix(prefix, reach.Rights & KeyRights.Write))
                return Deny(reach.GrantedBy ?? [.. prefix, (byte)'*']);
        }

        return null;
    }

    private Denial? AuthorizeChannels(CommandSpec command, RequestArguments arguments, ref int steps)
    {
        if (command.Channels == ChannelUse.None || AllowsAllChannels) return null;
        var last = command.Channels == ChannelUse.First ? 1 : arguments.Count - 1;
        for (var i = 1; i <= last && i < arguments.Count; i++)
        {
            if (!AllowsChannel(arguments[i], command.Channels == ChannelUse.Patterns, ref steps))
                return new(DenialKind.Channel, BoundedText.Quote(arguments[i]));
        }

        return null;
    }

    private static Denial Deny(ReadOnlySpan<byte> key) => new(DenialKind.Key, BoundedText.Quote(key));

    private static string NoEffect(string all, string reset, string list) =>
        $"Adding a pattern after the * pattern (or the '{all}' flag) is not valid and does not have any effect. "
        + $"Try '{reset}' to start with an empty list of {list}";

    private string? AddCommand(string text, out Selector changed)
    {
        changed = this;
        if (CommandRule.Parse(text) is not { } rule) return "Unknown command or category name in ACL";
        if (Commands.Length >= RulesMax) return TooMany;
        changed = this with { Commands = [.. Commands.Where(old => !old.IsReplacedBy(rule)), rule] };
        return null;
    }

    private string? AddKeys(string text, out Selector changed)
    {
        changed = this;
        if (KeyPattern.Parse(text) is not { } pattern) return SyntaxError;
        if (AllowsAllKeys(KeyRights.Both)) return NoEffect("allkeys", "resetkeys", "patterns");
        if (Keys.Length >= RulesMax) return TooMany;
        var known = Keys.FirstOrDefault(old => old.Pattern.Text == pattern.Pattern.Text);
        changed = this with
        {
            Keys = known is null
                ? Keys.Add(pattern)
                : Keys.Replace(known, new KeyPattern(known.Pattern, known.Rights | pattern.Rights)),
        };
        return null;
    }

    private string? AddChannels(string pattern, out Selector changed)
    {
        changed = this;
        if (AllowsAllChannels) return NoEffect("allchannels", "resetchannels", "channels");
        if (Channels.Length >= RulesMax) return TooMany;
        if (!Channels.Any(old => old.Text == pattern)) changed = this with { Channels = Channels.Add(new NamePattern(pattern)) };
        return null;
    }
}
