using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Gateway.Commands;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Tracking;

/// <summary>The client-side caching commands: CLIENT TRACKING, CACHING, TRACKINGINFO and GETREDIR.</summary>
internal static class TrackingCommands
{
    private const CommandFlags Flags = CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale;

    /// <summary>The maximum number of prefixes per client. Each is compared with every changed key.</summary>
    private const int PrefixesMax = 256;
    private const string Rule = "Prefixes for a single client must not overlap.";

    public static readonly LocalCommand[] Commands =
    [
        new("connection", "CLIENT|TRACKING ON|OFF [REDIRECT client-id] [PREFIX prefix] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]",
            "Turns invalidation messages for client-side caching on or off.", Flags,
            static (context, arguments) => context.ReplyOkOrError(Set(context, arguments))),
        new("connection", "CLIENT|CACHING YES|NO", "Sets whether the keys of the next command are tracked.", Flags,
            static (context, arguments) => context.ReplyOkOrError(SetCaching(context.Client.Tracker, arguments[2]))),
        new("connection", "CLIENT|TRACKINGINFO", "Returns the tracking settings of this connection.", Flags, Describe),
        new("connection", "CLIENT|GETREDIR", "Returns the ID of the client that receives this client's invalidations.", Flags,
            static (context, _) => context.Replies.Integer(context.Client.Tracker?.Redirect ?? -1)),
    ];

    /// <summary>Executes CLIENT TRACKING ON or OFF. Returns an error, or null on success.</summary>
    private static string? Set(CommandContext context, RequestArguments arguments)
    {
        var isOn = arguments.Is(2, "ON"u8);
        var before = context.Client.Tracker;
        if (!isOn && !arguments.Is(2, "OFF"u8))
            return Errors.Syntax;
        if (Read(context, arguments, before, out var tracker) is { } error)
            return error;
        context.Client.StopTracking();
        if (isOn)
            Begin(context, tracker);
        return null;
    }

    /// <summary>Executes CLIENT CACHING YES or NO. Returns an error, or null on success.</summary>
    private static string? SetCaching(Tracker? tracker, ReadOnlySpan<byte> argument)
    {
        if (tracker is not ({ IsOptIn: true } or { IsOptOut: true }))
            return "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled";
        var isYes = Ascii.EqualsIgnoreCase(argument, "YES"u8);
        if (!isYes && !Ascii.EqualsIgnoreCase(argument, "NO"u8))
            return Errors.Syntax;
        if (isYes && !tracker.IsOptIn)
            return "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.";
        if (!isYes && !tracker.IsOptOut)
            return "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.";
        tracker.Caching = isYes;
        return null;
    }

    private static void Describe(CommandContext context, RequestArguments arguments)
    {
        var replies = context.Replies;
        var tracker = context.Client.Tracker;
        var flags = new List<string> { tracker is null ? "off" : "on" };
        if (tracker is not null)
        {
            AddIf(tracker.IsBroadcast, "bcast");
            AddIf(tracker.IsOptIn, "optin");
            AddIf(tracker is { IsOptIn: true, Caching: true }, "caching-yes");
            AddIf(tracker.IsOptOut, "optout");
            AddIf(tracker is { IsOptOut: true, Caching: false }, "caching-no");
            AddIf(tracker.SkipsOwn, "noloop");
            AddIf(tracker.IsRedirectBroken, "broken_redirect");
        }

        replies.Map(3);
        replies.Bulk("flags"u8);
        replies.Set(flags.Count);
        foreach (var flag in flags)
            replies.Bulk(flag);
        replies.Field("redirect", tracker?.Redirect ?? -1);
        replies.Bulk("prefixes"u8);
        replies.Array(tracker?.Prefixes.Length ?? 0);
        foreach (var prefix in tracker?.Prefixes ?? [])
            replies.Bulk(prefix.AsSpan());

        void AddIf(bool isSet, string flag)
        {
            if (isSet)
                flags.Add(flag);
        }
    }

    private static void Begin(CommandContext context, Tracker tracker)
    {
        context.Client.ExpectMessages();
        if (context.Gateway.Clients.Find(tracker.Redirect) is { } other)
            other.ExpectMessages();
        context.Client.Tracker = tracker;
        context.Gateway.TrackedKeys.Begin(tracker);
    }

    private static string? Read(CommandContext context, RequestArguments arguments, Tracker? before, out Tracker tracker)
    {
        var isBroadcast = false;
        var isOptIn = false;
        var isOptOut = false;
        var skipsOwn = false;
        var redirect = 0L;
        var prefixes = new List<byte[]>();
        tracker = null!;
        for (var i = 3; i < arguments.Count; i++)
        {
            var hasMore = i + 1 < arguments.Count;
            if (arguments.Is(i, "REDIRECT"u8) && hasMore)
            {
                if (redirect != 0)
                    return "ERR A client can only redirect to a single other client";
                if (!RespNumber.TryParse(arguments[++i], out redirect))
                    return "ERR Invalid client ID";
                if (redirect != 0 && context.Gateway.Clients.Find(redirect) is null)
                    return "ERR The client ID you want redirect to does not exist";
            }
            else if (arguments.Is(i, "PREFIX"u8) && hasMore)
            {
                prefixes.Add(arguments[++i].ToArray());
            }
            else if (arguments.Is(i, "BCAST"u8))
            {
                isBroadcast = true;
            }
            else if (arguments.Is(i, "OPTIN"u8))
            {
                isOptIn = true;
            }
            else if (arguments.Is(i, "OPTOUT"u8))
            {
                isOptOut = true;
            }
            else if (arguments.Is(i, "NOLOOP"u8))
            {
                skipsOwn = true;
            }
            else
            {
                return Errors.Syntax;
            }
        }

        if (arguments.Is(2, "OFF"u8))
            return null;
        var modes = (isBroadcast, isOptIn, isOptOut);
        var error = Conflict(modes, prefixes.Count > 0, before) ?? Overlap(prefixes, before?.Prefixes ?? []);
        if (error is not null)
            return error;

        // Prefixes accumulate across calls. Without any, all keys are tracked.
        if (isBroadcast && prefixes.Count == 0 && before is null)
            prefixes.Add([]);
        byte[][] allPrefixes = [.. before?.Prefixes ?? [], .. prefixes];
        var user = context.Client.User!;
        if (Tracker.Authorize(user, allPrefixes) is { } denial)
        {
            context.Gateway.Denials.Add(denial, user.Name, context);
            return denial.ToError(user.Name); // Invalidations would reveal forbidden key names.
        }

        if (!context.Client.Memory.TryKeep(Tracker.BytesOf(prefixes)))
            return context.Gateway.ClientMemory.Error;
        tracker = new Tracker(context.Gateway.TrackedKeys, context.Client)
        {
            IsBroadcast = isBroadcast,
            IsOptIn = isOptIn,
            IsOptOut = isOptOut,
            SkipsOwn = skipsOwn,
            Redirect = redirect,
            Prefixes = allPrefixes,
        };
        return null;
    }

    private static string? Conflict((bool IsBroadcast, bool IsOptIn, bool IsOptOut) modes, bool hasPrefixes, Tracker? before)
    {
        const string Otherwise = "before disabling tracking for this client, and then re-enabling it with a different mode.";
        if (hasPrefixes && !modes.IsBroadcast)
            return "ERR PREFIX option requires BCAST mode to be enabled";
        if (before is not null && before.IsBroadcast != modes.IsBroadcast)
            return "ERR You can't switch BCAST mode on/off " + Otherwise;
        if (modes.IsBroadcast && (modes.IsOptIn || modes.IsOptOut))
            return "ERR OPTIN and OPTOUT are not compatible with BCAST";
        if (modes.IsOptIn && modes.IsOptOut)
            return "ERR You can't specify both OPTIN mode and OPTOUT mode";
        return (modes.IsOptIn && before?.IsOptOut == true) || (modes.IsOptOut && before?.IsOptIn == true)
            ? "ERR You can't switch OPTIN/OPTOUT mode " + Otherwise
            : null;
    }

    private static string? Overlap(List<byte[]> prefixes, byte[][] before)
    {
        if (before.Length + prefixes.Count > PrefixesMax)
            return $"ERR a client cannot have more than {PrefixesMax} prefixes";
        for (var i = 0; i < prefixes.Count; i++)
        {
            if (prefixes[i].Length > Limits.KeyBytesMax)
                return $"ERR prefix is longer than the {Limits.KeyBytesMax} bytes allowed";
            if (Array.Find(before, other => Overlaps(prefixes[i], other)) is { } existing)
                return OverlapError(prefixes[i], "an existing", existing);
            if (prefixes.Find(other => other != prefixes[i] && Overlaps(prefixes[i], other)) is { } given)
                return OverlapError(prefixes[i], "another provided", given);
        }

        return null;
    }

    private static string OverlapError(byte[] prefix, string kind, byte[] other) =>
        $"ERR Prefix '{BoundedText.Name(prefix)}' overlaps with {kind} prefix '{BoundedText.Name(other)}'. {Rule}";

    private static bool Overlaps(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => one.StartsWith(other) || other.StartsWith(one);
}
