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

    private readonly List<Func<ClientState, bool>> _filters = [];

    private ClientFilter()
    {
    }

    /// <summary>Parses the filters, starting at the third argument. Returns an error, or null on success.</summary>
    public static string? Read(CommandContext context, RequestArguments arguments, out ClientFilter filter)
    {
        filter = new ClientFilter();
        var isKill = ArgumentText.Is(arguments[1], "KILL"u8);
        var skipsSelf = isKill;
        for (var i = 2; i < arguments.Count; i++)
        {
            var isNegated = ArgumentText.StartsWith(arguments[i], "NOT-"u8);
            var name = arguments[i][(isNegated ? 4 : 0)..];
            if (i + 1 == arguments.Count || filter._filters.Count == FiltersMax)
                return Errors.Syntax;
            if (ArgumentText.Is(name, "ID"u8))
            {
                if (ReadIds(arguments, ref i) is not { } ids)
                    return isKill ? "ERR client-id should be greater than 0" : "ERR Invalid client ID";
                filter.Add(other => ids.Contains(other.Id), isNegated);
            }
            else if (ArgumentText.Is(name, "SKIPME"u8) && !isNegated)
            {
                skipsSelf = ArgumentText.Is(arguments[++i], "YES"u8);
                if (!skipsSelf && !ArgumentText.Is(arguments[i], "NO"u8))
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
        for (; i + 1 < arguments.Count && RespNumber.TryParse(arguments[i + 1], out var id); i++)
        {
            if (id <= 0)
                return null;
            ids.Add(id);
        }

        return ids.Count == 0 ? null : ids;
    }

    private static string? Find(
        CommandContext context, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, out Func<ClientState, bool>? matches)
    {
        var text = ArgumentText.Decode(value);
        matches = null;
        if (ArgumentText.Is(name, "MAXAGE"u8) || ArgumentText.Is(name, "IDLE"u8) || ArgumentText.Is(name, "DB"u8))
        {
            if (!RespNumber.TryParse(value, out var number))
                return $"ERR {ArgumentText.Decode(name).ToLowerInvariant()} is not an integer or out of range";
            if (number < 1 && ArgumentText.Is(name, "MAXAGE"u8))
                return "ERR maxage should be greater than 0";
            matches = ArgumentText.Is(name, "DB"u8) ? other => other.Database == number
                : ArgumentText.Is(name, "IDLE"u8) ? other => other.IdleSeconds >= number
                : other => other.AgeSeconds >= number;
            return null;
        }

        if (ArgumentText.Is(name, "TYPE"u8))
            return FindType(text, out matches);
        if (ArgumentText.Is(name, "USER"u8) && context.Gateway.Users.Find(text) is null)
            return $"ERR No such user '{text}'";
        matches = ArgumentText.Is(name, "USER"u8) ? other => (other.User?.Name ?? User.DefaultName) == text
            : ArgumentText.Is(name, "ADDR"u8) ? other => other.Address == text
            : ArgumentText.Is(name, "LADDR"u8) ? other => other.LocalAddress == text
            : ArgumentText.Is(name, "IP"u8)
                ? other => other.Address.AsSpan(0, other.Address.LastIndexOf(':')).SequenceEqual(text)
            : ArgumentText.Is(name, "NAME"u8) ? other => other.Name == text
            : ArgumentText.Is(name, "LIB-NAME"u8) ? other => other.LibraryName == text
            : ArgumentText.Is(name, "LIB-VER"u8) ? other => other.LibraryVersion == text
            : ArgumentText.Is(name, "FLAGS"u8) ? other => text.All(ClientDescription.FlagsOf(other).Contains)
            : null;
        return matches is null ? Errors.Syntax : null;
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
