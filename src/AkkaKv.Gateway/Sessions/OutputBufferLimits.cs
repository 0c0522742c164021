using System.Globalization;
using AkkaKv.Core.State;

namespace AkkaKv.Gateway.Sessions;

/// <summary>The limits for the output that waits for one client. A size of 0 is no limit.</summary>
/// <param name="HardBytes">The size at which the client is disconnected.</param>
/// <param name="SoftBytes">The size at which the client is disconnected if it lasts longer than <paramref name="SoftSeconds"/>.</param>
internal readonly record struct OutputLimit(long HardBytes, long SoftBytes, int SoftSeconds)
{
    public bool IsHardLimitReachedBy(long bytes) => HardBytes > 0 && bytes >= HardBytes;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{HardBytes} {SoftBytes} {SoftSeconds}");
}

/// <summary>The value of client-output-buffer-limit.</summary>
/// <param name="Normal">Applies to clients without subscriptions, including those that run MONITOR or track keys.</param>
/// <param name="Replica">Has no effect, because servers do not replicate through client connections.</param>
/// <param name="PubSub">Applies to clients with subscriptions.</param>
internal sealed record OutputBufferLimits(OutputLimit Normal, OutputLimit Replica, OutputLimit PubSub)
{
    public const string DefaultText = "normal 0 0 0 replica 256mb 64mb 60 pubsub 32mb 8mb 60";

    private const int WordsPerClass = 4;

    public static OutputBufferLimits Default { get; } = new OutputBufferLimits(default, default, default).With(DefaultText, out _)!;

    /// <summary>Returns these limits with the classes that a text names replaced; null if the text is invalid.</summary>
    /// <param name="text">Any number of groups <c>class hard-limit soft-limit soft-seconds</c>.</param>
    /// <param name="problem">Redis's error for an invalid text.</param>
    public OutputBufferLimits? With(string text, out string problem)
    {
        var words = text.Length == 0 ? [] : text.Split(' ');
        problem = "Wrong number of arguments in buffer limit configuration.";
        if (words.Length % WordsPerClass != 0)
            return null;

        var limits = this;
        foreach (var group in words.Chunk(WordsPerClass))
        {
            var limit = ParseLimit(group[1], group[2], group[3]);
            limits = group[0].ToLowerInvariant() switch
            {
                "normal" => limits with { Normal = limit ?? default },
                "slave" or "replica" => limits with { Replica = limit ?? default },
                "pubsub" => limits with { PubSub = limit ?? default },
                _ => null,
            };
            problem = limits is null
                ? "Invalid client class specified in buffer limit configuration."
                : "Error in hard, soft or soft_seconds setting in buffer limit configuration.";
            if (limits is null || limit is null)
                return null;
        }

        problem = "";
        return limits;
    }

    /// <summary>Formats the limits as CONFIG GET returns them.</summary>
    public override string ToString() => $"normal {Normal} slave {Replica} pubsub {PubSub}";

    /// <summary>The sizes have the notation of maxmemory.</summary>
    private static OutputLimit? ParseLimit(string hard, string soft, string seconds) =>
        ClusterSetting.MaxMemory.Parse(hard) is { } hardBytes && ClusterSetting.MaxMemory.Parse(soft) is { } softBytes
        && int.TryParse(seconds, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var softSeconds) && softSeconds >= 0
            ? new OutputLimit(hardBytes, softBytes, softSeconds)
            : null;
}
