using System.Text;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Gateway.Access;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Search;

/// <summary>The search parameters of CONFIG, and FT.CONFIG, which has older names for them.</summary>
internal static class SearchConfig
{
    private const CommandFlags Flags = CommandFlags.Admin | CommandFlags.NoScript;

    /// <summary>
    /// Results are always complete, so the limits that applications raise in Redis have no effect. A parameter that would change the
    /// matches or their scores accepts only the value in effect.
    /// </summary>
    private static readonly (string Option, ConfigParameter Parameter)[] Options =
    [
        ("BM25STD_TANH_FACTOR", Constant("search-bm25std-tanh-factor", "4")),
        ("CURSOR_MAX_IDLE", Constant("search-cursor-max-idle", "300000")),
        ("DEFAULT_DIALECT", ClusterConfig.Parameters.Single(static parameter => parameter.Setting == SearchModule.DefaultDialect)),
        ("DEFAULT_SCORER", Constant("search-default-scorer", "BM25STD")),
        ("MAXAGGREGATERESULTS", IgnoredNumber("search-max-aggregate-results", "2147483648", min: -1)),
        ("MAXEXPANSIONS", IgnoredNumber("search-max-prefix-expansions", "200", min: 1)),
        ("MAXPREFIXEXPANSIONS", IgnoredNumber("search-max-prefix-expansions", "200", min: 1)),
        ("MAXSEARCHRESULTS", IgnoredNumber("search-max-search-results", "1000000", min: -1)),
        ("MINPREFIX", IgnoredNumber("search-min-prefix", "2", min: 1)),
        ("MINSTEMLEN", Constant("search-min-stem-len", "4")),
        ("MULTI_TEXT_SLOP", Constant("search-multi-text-slop", "100")),
        ("ON_OOM", Ignored("search-on-oom", "return", "return, fail or ignore", static text => text is "return" or "fail" or "ignore")),
        ("ON_TIMEOUT", Ignored("search-on-timeout", "return", "return or fail", static text => text is "return" or "fail")),
        ("TIMEOUT", IgnoredNumber("search-timeout", "500", min: 0)),
        ("WORKERS", IgnoredNumber("search-workers", "0", min: 0)),
    ];

    public static readonly LocalCommand[] Commands =
    [
        new(SearchCommand.GroupName, "FT.CONFIG|GET option", "Returns a parameter of search, or all for *.", Flags, Get),
        new(SearchCommand.GroupName, "FT.CONFIG|SET option value", "Sets a parameter of search.", Flags, Set) { Compose = ComposeSet },
    ];

    /// <summary>The parameters that are not part of the <see cref="ClusterConfig"/>.</summary>
    public static IEnumerable<ConfigParameter> Parameters =>
        Options.Select(static option => option.Parameter).Where(static one => one.Setting is null).DistinctBy(static one => one.Name);

    private static void Get(CommandContext context, RequestArguments arguments)
    {
        var name = BoundedText.Name(arguments[2]).ToUpperInvariant();
        var found = Array.FindAll(Options, option => name == "*" || name == option.Option);
        var replies = context.Replies;
        if (replies.IsResp3)
            replies.Map(found.Length);
        else
            replies.Array(found.Length);
        foreach (var (option, parameter) in found)
        {
            if (!replies.IsResp3)
                replies.Array(2);
            var value = parameter.Get(context.Gateway);
            replies.Field(option, value == "-1" ? "unlimited" : value);
        }
    }

    private static ComposedRequest? ComposeSet(CommandContext context, RequestArguments arguments) =>
        AsConfigSet(arguments) is { } request ? ClusterConfig.Compose(context.View, request.Arguments) : null;

    private static void Set(CommandContext context, RequestArguments arguments) => context.ReplyOkOrError(
        AsConfigSet(arguments) is { } request
            ? ConfigCommands.Set(context.Gateway, request.Arguments)
            : $"Invalid option '{BoundedText.Quote(arguments[2])}'; FT.CONFIG GET * lists the options");

    /// <summary>Returns null for an unknown option.</summary>
    private static OwnedRequest? AsConfigSet(RequestArguments arguments)
    {
        var value = Encoding.UTF8.GetBytes(BoundedText.Name(arguments[3]));
        foreach (var (option, parameter) in Options)
        {
            if (Ascii.EqualsIgnoreCase(arguments[2], option))
                return new OwnedRequest("CONFIG", ["SET"u8.ToArray(), Encoding.ASCII.GetBytes(parameter.Name), value]);
        }

        return null;
    }

    /// <summary>Unlike a parameter that only the configuration file changes, it accepts its value in any letter case.</summary>
    private static ConfigParameter Constant(string name, string value) => new(
        name,
        _ => value,
        (_, text) => text.Equals(value, StringComparison.OrdinalIgnoreCase) ? default : new(Problem: $"it must be {value}"));

    private static ConfigParameter IgnoredNumber(string name, string initial, long min) => Ignored(
        name, initial, FormattableString.Invariant($"an integer of at least {min}"),
        text => RespNumber.TryParse(Encoding.ASCII.GetBytes(text), out var number) && number >= min);

    private static ConfigParameter Ignored(string name, string initial, string rule, Predicate<string> isValid) => new(
        name,
        gateway => gateway.Search.IgnoredParameters.GetValueOrDefault(name, initial),
        (gateway, text) => text.ToLowerInvariant() is var value && isValid(value)
            ? new(() => gateway.Search.IgnoredParameters[name] = value)
            : new(Problem: $"argument must be {rule}"));
}
