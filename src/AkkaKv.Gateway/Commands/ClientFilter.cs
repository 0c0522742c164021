using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Commands;

/// <summary>The filters of CLIENT LIST and CLIENT KILL. A client must match all of them. The prefix NOT- negates a filter.</summary>
internal sealed class ClientFilter
{
    /// <summary>The maximum number of filters. Each one is evaluated for every client.</summary>
    private const int FiltersMax = 64;
    private const string Negation = "NOT-";

    private readonly List<Func<ClientState, bool>> _filters = [];

    private ClientFilter()
    {
    }

    /// <summary>Parses the filters, starting at the third argument. Returns an error, or null on success.</summary>
    public static string? Read(CommandContext context, RequestArguments arguments, out ClientFilter filter)
    {
        filter = new ClientFilter();
        var isKill = arguments.Is(1, "KILL"u8);
        var skipsSelf = isKill;
        for (var i = 2; i < arguments.Count; i++)
        {
            var keyword = BoundedText.Name(arguments[i]).ToUpperInvariant();
            var isNegated = keyword.StartsWith(Negation, StringComparison.Ordinal);
            var name = isNegated ? keyword[Negation.Length..] : keyword;
            if (i + 1 == arguments.Count || filter._filters.Count == FiltersMax)
                return Errors.Syntax;
            if (name == "ID")
            {
                if (ReadIds(arguments, ref i) is not { } ids)
                    return isKill ? "ERR client-id should be greater than 0" : "ERR Invalid client ID";
                filter.Add(other => ids.Contains(other.Id), isNegated);
            }
            else if (name == "SKIPME" && !isNegated)
            {
                skipsSelf = arguments.Is(++i, "YES"u8);
                if (!skipsSelf && !arguments.Is(i, "NO"u8))
                    return Errors.Syntax;
            }
            else if (Find(context, name, arguments[++i], out var matches) is { } error)
            {
                return error;
            }
            else
            {
                filter.Add(matches!, isNegated);
            }
        }

        if (skipsSelf)
            filter.Add(other => other != context.Client, isNegated: false);
        return null;
    }

    public bool Matches(ClientState client) => _filters.TrueForAll(filter => filter(client));

    /// <summary>Parses consecutive client IDs. Returns null if there is none, or one is below 1.</summary>
    private static HashSet<long>? ReadIds(RequestArguments arguments, ref int i)
    {
        var ids = new HashSet<long>();
        while (i + 1 < arguments.Count && RespNumber.TryParse(arguments[i + 1], out var id))
        {
            if (id <= 0)
                return null;
            ids.Add(id);
            i++;
        }

        return ids.Count == 0 ? null : ids;
    }

    private static string? Find(CommandContext context, string name, ReadOnlySpan<byte> value, out Func<ClientState, bool>? matches)
    {
        var text = BoundedText.Name(value);
        if (name == "TYPE")
            return FindType(text, out matches);
        var isNumber = RespNumber.TryParse(value, out var number);
        matches = name switch
        {
            "MAXAGE" => other => other.AgeSeconds >= number,
            "IDLE" => other => other.IdleSeconds >= number,
            "DB" => other => other.Database == number,
            "USER" => other => (other.User?.Name ?? User.DefaultName) == text,
            "ADDR" => other => other.Address == text,
            "LADDR" => other => other.LocalAddress == text,
            "IP" => other => other.Address.AsSpan(0, other.Address.LastIndexOf(':')).SequenceEqual(text),
            "NAME" => other => other.Name == text,
            "LIB-NAME" => other => other.LibraryName == text,
            "LIB-VER" => other => other.LibraryVersion == text,
            "FLAGS" => other => text.All(ClientDescription.FlagsOf(other).Contains),
            _ => null,
        };
        return name switch
        {
            "MAXAGE" or "IDLE" or "DB" when !isNumber => $"ERR {name.ToLowerInvariant()} is not an integer or out of range",
            "MAXAGE" when number < 1 => "ERR maxage should be greater than 0",
            "USER" when context.Gateway.UsersMonitor.Users.Find(text) is null => $"ERR No such user '{text}'",
            _ => matches is null ? Errors.Syntax : null,
        };
    }

    private static string? FindType(string type, out Func<ClientState, bool>? matches)
    {
        matches = type.ToLowerInvariant() switch
        {
            "normal" => static other => !other.IsSubscriberOrMonitor,
            "pubsub" => static other => other.IsSubscriberOrMonitor,
            "master" or "primary" or "slave" or "replica" => static _ => false, // Servers never connect as clients.
            _ => null,
        };
        return matches is null ? $"ERR Unknown client type '{type}'" : null;
    }

    private void Add(Func<ClientState, bool> filter, bool isNegated) => _filters.Add(isNegated ? other => !filter(other) : filter);
}
