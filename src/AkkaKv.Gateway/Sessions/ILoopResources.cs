using AkkaKv.Gateway.Pipelining;
using AkkaKv.Gateway.Replies;
using AkkaKv.Gateway.Statistics;

namespace AkkaKv.Gateway.Sessions;

/// <summary>What the command processors of one event loop share.</summary>
internal interface ILoopResources
{
    /// <summary>The time of the loop's current round, in milliseconds. Readable from any thread.</summary>
    long Now { get; }

    /// <summary>The loop's counters. Readable from any thread.</summary>
    LoopStatistics Statistics { get; }

    /// <summary>The reply writers. Used only on the loop's thread.</summary>
    ReplyPool Replies { get; }

    /// <summary>The prefetcher. Used only on the loop's thread.</summary>
    Lookahead Lookahead { get; }
}
