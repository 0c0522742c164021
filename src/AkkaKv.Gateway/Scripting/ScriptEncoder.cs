using System.Buffers;
using AkkaKv.Core;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Gateway.PubSub;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Scripting;

/// <summary>Encodes script commands for the log, each in the smallest envelope that it needs. Callable from any thread.</summary>
internal sealed class ScriptEncoder(GatewaySettings settings, IReplicaView view, Channels channels)
{
    /// <summary>Pattern matching for one script stops at this cost (<see cref="Channels.MatchCost"/>): the event loop waits.</summary>
    private const int MatchCostMax = 16 * Channels.InlineMatchCostMax;

    private readonly Dictionary<string, byte[]> _configuredPermissions = settings.Users.Users
        .Where(static user => !user.IsUnrestricted)
        .ToDictionary(static user => user.Name, ScriptInContext.PermissionsOf, StringComparer.Ordinal);

    /// <summary>The scripts known to write keys that they do not declare.</summary>
    public UndeclaredKeyScripts WideScripts { get; } = new();

    /// <summary>Returns true if the user's scripts currently need neither permissions nor subscriber counts.</summary>
    public bool NeedsNoContext(User user) => user.IsUnrestricted && channels.IsEmpty;

    /// <summary>Encodes one script command, or a restricted user's command that <see cref="Operation.NeedsCaller"/>.</summary>
    /// <param name="writer">Receives the command.</param>
    /// <param name="script">The command as the client sent it.</param>
    /// <param name="user">The client's user.</param>
    public void Write(OperationWriter writer, in OperationFrame script, User user)
    {
        var state = view.State;
        var name = user.IsUnrestricted ? null : user.Name;
        if (state.Features.HasScriptContext)
        {
            var permissions = name is not null && state.Users is null ? _configuredPermissions.GetValueOrDefault(name) : null;
            var mayPublish = script.Operation is ScriptOperation && !script.Operation.Is(CommandFlags.ReadOnly);
            var subscribers = mayPublish ? CountSubscribers(script.Arguments) : default;
            if (permissions is not null || !subscribers.IsEmpty)
            {
                ScriptInContext.Write(writer, script, name, permissions, subscribers);
                return;
            }
        }

        if (name is not null || WideScripts.Contains(script.Arguments[1]))
            ScriptOnAnyKeys.Write(writer, script.Operation, script.Arguments, script.ValueBytesMax, script.Database, name);
        else
            writer.Write(script.Operation, script.Arguments, script.ValueBytesMax, script.Database);
    }

    /// <summary>Encodes a PUBLISH or SPUBLISH that must keep its order with the scripts of its transaction.</summary>
    public void WriteMessage(OperationWriter writer, RequestArguments arguments, bool isSharded)
    {
        var channel = arguments[1];
        var receivers = isSharded
            ? channels.CountSubscribers(ChannelKind.Shard, channel)
            : channels.CountSubscribers(ChannelKind.Channel, channel)
                + (channels.IsMatchingExpensive(channel.Length) ? 0 : channels.CountPatternSubscribers(channel));
        QueuedPublish.Write(writer, channel, arguments[2], isSharded, receivers);
    }

    /// <summary>Encodes the counts of the channels in KEYS and ARGV that have subscribers.</summary>
    private ReadOnlySpan<byte> CountSubscribers(RequestArguments arguments)
    {
        if (channels.IsEmpty)
            return default;

        ArrayBufferWriter<byte>? counts = null;
        var cost = 0L;
        for (var i = ScriptOperation.FirstKey; i < arguments.Count; i++)
        {
            var channel = arguments[i];
            if (channel.Length > Limits.KeyBytesMax)
                continue;
            cost += channels.MatchCost(channel.Length);
            var plain = channels.CountSubscribers(ChannelKind.Channel, channel)
                + (cost <= MatchCostMax ? channels.CountPatternSubscribers(channel) : 0);
            var sharded = channels.CountSubscribers(ChannelKind.Shard, channel);
            if (plain > 0 || sharded > 0)
                SubscriberCounts.Write(counts ??= new ArrayBufferWriter<byte>(), i, plain, sharded);
        }

        return counts is null ? default : counts.WrittenSpan;
    }
}
