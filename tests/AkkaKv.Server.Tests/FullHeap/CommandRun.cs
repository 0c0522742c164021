using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Core.Operations;

namespace AkkaKv.Server.Tests.FullHeap;

/// <summary>Sends the cases of <see cref="ChargeCase"/>, which cover the command table, to a store.</summary>
/// <param name="scale">The factor that takes the size of a typical case to the memory of one command on a full store.</param>
internal sealed partial class CommandRun(FullStore store, double scale)
{
    /// <summary>How long many clients get for a case. The server holds the most while all of them wait.</summary>
    public static readonly TimeSpan CrowdTime = TimeSpan.FromMilliseconds(700);

    /// <summary>At a larger scale, the data of a section would not fit in place of the padding.</summary>
    private const double DataScaleMax = 4;

    private static readonly string[][] Reset =
    [
        ["SELECT", "3"], ["FLUSHDB"], ["SELECT", "1"], ["FLUSHDB"], ["SELECT", "0"], ["FLUSHDB"],
        ["FUNCTION", "FLUSH"], ["SCRIPT", "FLUSH"],
    ];

    private (string Section, double Scale, Traffic Traffic)? _setup;

    /// <summary>The store whose data is as the setup has created it; 0 if a case has changed it.</summary>
    private int _preparedIn;

    /// <summary>The number of keys that the setup has created.</summary>
    private long _keys;

    /// <summary>The number of cases that have been accepted at some size, minus those that have failed at all sizes.</summary>
    public int AcceptedBalance { get; private set; }

    /// <summary>Returns the commands of a line, with a name for each client in place of <c>new</c>.</summary>
    public static List<string[]> Expand(string line, Func<string, string>? dump = null) =>
        new ChargeCase("", NewName().Replace(line, Traffic.OwnName)).Expand(dump ?? (static key => key));

    /// <summary>Returns true if the data must be created anew after a case. That takes long, so such a case gets unscaled data.</summary>
    public static bool ChangesData(ChargeCase one) => Writes(one) && !one.Line.Contains(" new", StringComparison.Ordinal);

    /// <summary>Wraps commands in a transaction that writes, so that all servers execute them.</summary>
    public static Traffic InLog(List<string[]> commands) => new([["MULTI"], ["DEL", "absent"], .. commands, ["EXEC"]]);

    /// <summary>Sends a case that creates keys from a hundred clients at once to an empty store.</summary>
    public Task BurstAsync(ChargeCase one) => store.StepAsync($"burst of {one.Line}", async () =>
    {
        await TrafficOf(Expand(one.Line)).SendFromManyAsync(store.Servers, 2 * CrowdTime, reads: static _ => true);
        await store.First.ExpectAsync("FLUSHALL", "+OK");
    });

    /// <summary>
    /// Sends a case at falling sizes until it is accepted, and then from a hundred clients, some of which do not read their replies.
    /// </summary>
    public Task RunAsync(ChargeCase one) => store.StepAsync($"[{one.Section}] {one.Line}", async () =>
    {
        var isRead = !Writes(one);
        foreach (var line in new[] { 2 * scale, scale, 1 }.Select(factor => Scale(one.Line, factor)).Distinct())
        {
            await PrepareAsync(one.Section, ChangesData(one) ? 1 : Math.Min(scale, DataScaleMax));
            var commands = Expand(line, Dump);
            var traffic = TrafficOf(commands);
            var isAccepted = await traffic.SendAsync(store.First) is null;
            if (isRead) await InLog(commands).SendAsync(store.First);
            if (!isAccepted && line != one.Line) continue;

            AcceptedBalance += isAccepted ? 1 : -1;
            if (!isRead) await DeleteNewKeysAsync();
            await traffic.SendFromManyAsync(store.Servers, CrowdTime, reads: static client => client % 10 != 9);
            if (isRead) return;
            await DeleteNewKeysAsync();
            if (ChangesData(one)) _preparedIn = 0;
            return;
        }
    });

    /// <summary>Removes the data of the cases.</summary>
    public async Task ClearAsync()
    {
        var reset = new Traffic(Reset);
        await store.First.Process.EventuallyAsync(async () => await reset.SendAsync(store.First) is null, "the databases are flushed");
    }

    private static bool Writes(ChargeCase one) => one.Operations.Any(static operation => operation.Is(CommandFlags.Write));

    private static Traffic TrafficOf(List<string[]> commands) => commands.Count == 1 ? new Traffic(commands) : InLog(commands);

    /// <summary>Multiplies the highest count or size of a line.</summary>
    private static string Scale(string line, double factor)
    {
        var highest = Size().Matches(line).Max(static match => (long?)long.Parse(match.Value, CultureInfo.InvariantCulture)) ?? 0;
        return highest < 1000 ? line : Regex.Replace(line, $@"(?<![\d.]){highest}(?!\d)", $"{(long)(highest * factor)}");
    }

    [GeneratedRegex(@"(?<=[‹«])\d+(?=:)|\d+(?=×)|(?<= )\d{7,9}(?= |$)")]
    private static partial Regex Size();

    [GeneratedRegex(@"\bnew")]
    private static partial Regex NewName();

    /// <summary>Takes the store back to just below its limit.</summary>
    private async Task DeleteNewKeysAsync()
    {
        await store.First.ExpectAsync("DEL absent", ":0");
        using var client = store.Connect();
        client.Pipeline([.. client.Request("KEYS", "new*").Items.Select(static key => new[] { "DEL", key.Text })]);
        await store.PadAsync();
    }

    private async Task PrepareAsync(string section, double dataScale)
    {
        if ((_setup?.Section, _setup?.Scale) != (section, dataScale))
        {
            var lines = ChargeCase.SetupOf(section).Select(one => Scale(one.Line, dataScale));
            (_setup, _preparedIn) = ((section, dataScale, new Traffic(lines.SelectMany(static line => Expand(line)))), 0);
            await store.PadAsync(freeBytes: int.MaxValue);
        }

        if (_preparedIn == store.Generation && !IsEvicted()) return;
        await ClearAsync();
        if (await _setup!.Value.Traffic.SendAsync(store.First) is not null)
        {
            // The padding has taken the room of the data.
            await ClearAsync();
            await store.PadAsync(freeBytes: int.MaxValue);
            await _setup.Value.Traffic.SendAsync(store.First);
        }

        await store.PadAsync();
        (_preparedIn, _keys) = (store.Generation, CountKeys());
    }

    /// <summary>A case whose data a cache has evicted would prove nothing. A few of many keys may be missing.</summary>
    private bool IsEvicted() => CountKeys() < _keys - (_keys / 10);

    /// <summary>A server that has fallen behind refuses reads for a while.</summary>
    private long CountKeys()
    {
        using var client = store.Connect();
        var count = 0L;
        store.First.Process.WaitUntil(() => long.TryParse(client.Do("DBSIZE"), CultureInfo.InvariantCulture, out count), "DBSIZE succeeds");
        return count;
    }

    private string Dump(string key)
    {
        using var client = store.Connect();
        return Encoding.Latin1.GetString(client.Request(key == "" ? ["FUNCTION", "DUMP"] : ["DUMP", key]).Bytes.Span);
    }
}
