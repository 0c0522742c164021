using AkkaKv.Core.Access;
using AkkaKv.Gateway.Memory;
using AkkaKv.Gateway.Sessions;
using AkkaKv.Gateway.Statistics;

namespace AkkaKv.Gateway.Access;

/// <summary>
/// The recent denials of this server, for ACL LOG. A repeated denial within a minute increments the existing entry, so that repetition
/// cannot push out other entries.
/// </summary>
/// <param name="charge">The memory of the entries. The oldest are dropped when it has no room.</param>
internal sealed class DenialLog(TableCharge charge, ServerStatistics statistics)
{
    private const int EntriesMax = 128;
    private const int GroupingMilliseconds = 60_000;

    private readonly LinkedList<DenialEntry> _entries = new();
    private long _nextId;

    /// <summary>Records a denial. Callable from any thread.</summary>
    /// <param name="denial">The denied access; null for a failed authentication.</param>
    /// <param name="user">The client's user, or the user that it tried to authenticate as.</param>
    public void Add(Denial? denial, string user, CommandContext context)
    {
        var now = context.View.UnixMicroseconds / 1000;
        var reason = denial?.Reason ?? "auth";
        var name = denial?.Name ?? "AUTH";
        var scope = context.Client.IsInTransaction ? "multi" : "toplevel";
        statistics.CountDenial(reason);
        lock (_entries)
        {
            if (_entries.FirstOrDefault(IsRepeated) is { } old)
            {
                _entries.Remove(old);
                _entries.AddFirst(old with { Count = old.Count + 1, Updated = now });
                return;
            }

            var client = ClientDescription.Of(context.Client).TrimEnd();
            _entries.AddFirst(new DenialEntry(_nextId++, 1, reason, scope, name, user, client, now, now));
            charge.Add(_entries.First!.Value.Bytes);
            while (_entries.Last is { } oldest && (_entries.Count > EntriesMax || !charge.HasRoomFor(0)))
            {
                _entries.RemoveLast();
                charge.Add(-oldest.Value.Bytes);
            }
        }

        bool IsRepeated(DenialEntry entry) =>
            now - entry.Updated <= GroupingMilliseconds
            && (entry.Reason, entry.Name, entry.User, entry.Context) == (reason, name, user, scope);
    }

    /// <summary>Returns the most recent entries, newest first.</summary>
    public DenialEntry[] Take(long count)
    {
        lock (_entries)
            return [.. _entries.Take((int)Math.Clamp(count, 0, EntriesMax))];
    }

    public void Clear()
    {
        lock (_entries)
        {
            _entries.Clear();
            charge.Set(0);
        }
    }

    /// <summary>One entry of ACL LOG.</summary>
    /// <param name="Created">The time of the first denial, in Unix milliseconds.</param>
    internal sealed record DenialEntry(
        long Id, int Count, string Reason, string Context, string Name, string User, string Client, long Created, long Updated)
    {
        private const int ObjectBytes = 256;

        public long Bytes => ObjectBytes + (sizeof(char) * (Name.Length + User.Length + Client.Length));
    }
}
