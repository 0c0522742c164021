using System.Security.Cryptography;
using AkkaKv.Core.Access;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Gateway.Memory;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Search;

/// <summary>The open cursors of FT.AGGREGATE at this server. They are not replicated. Callable from any thread.</summary>
/// <param name="charge">The memory of their results.</param>
internal sealed class CursorTable(TableCharge charge)
{
    public const int CursorsMax = 4096;

    /// <summary>A page ends before it exceeds this size, so that its reply needs no permit for large reads.</summary>
    public const int PageBytesMax = 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, Entry> _open = [];

    public int Count
    {
        get
        {
            lock (_lock)
                return _open.Count;
        }
    }

    public CursorCounts CountOf(IndexCounters index)
    {
        lock (_lock)
            return new(_open.Values.Count(entry => entry.Cursor.Index == index), _open.Count, CursorsMax);
    }

    /// <summary>Takes the first page of a result, and keeps the rest. Returns the error if there is no room; otherwise null.</summary>
    public string? Open(AggregateCursor cursor, User user, long now, out CursorPage page)
    {
        var result = cursor.Result;
        page = new CursorPage(result, ..result.EndOfPage(0, cursor.Options.Count, PageBytesMax), Id: 0);
        if (IsLast(page.Rows, result, cursor.Options.Count))
            return null;
        lock (_lock)
        {
            if (_open.Count == CursorsMax)
                return $"ERR this server already has {CursorsMax} open cursors; read them to the end, or delete them with FT.CURSOR DEL";
            if (!charge.HasRoomFor(result.MemoryBytes))
            {
                return $"ERR a cursor of {result.MemoryBytes} bytes does not fit beside {charge.Bytes} bytes of open cursors, because "
                    + $"their limit is {charge.Limit}; select less, delete cursors, or raise max-command-memory";
            }

            // Some clients keep the id in 32 bits. It is random, so that one from another server or an earlier run is not found.
            var entry = new Entry(cursor, user.Name) { Next = page.Rows.End.Value, UsedAt = now };
            do
                page = page with { Id = RandomNumberGenerator.GetInt32(1, int.MaxValue) };
            while (!_open.TryAdd(page.Id, entry));
            charge.Add(result.MemoryBytes);
            return null;
        }
    }

    /// <summary>Takes the next page, and deletes the cursor after the last. Returns null if the user has no such cursor.</summary>
    /// <param name="count">The most rows; null for as many as before.</param>
    public CursorPage? Read(long id, CursorUser user, long? count, long now)
    {
        lock (_lock)
        {
            if (Find(id, user, now) is not { Cursor.Result: var result } entry)
                return null;
            entry.Count = count ?? entry.Count;
            entry.UsedAt = now;
            var rows = entry.Next..result.EndOfPage(entry.Next, entry.Count, PageBytesMax);
            entry.Next = rows.End.Value;
            var isLast = IsLast(rows, result, entry.Count);
            if (isLast)
                Remove(id);
            return new CursorPage(result, rows, isLast ? 0 : id);
        }
    }

    /// <summary>Returns false if the user has no such cursor.</summary>
    public bool Delete(long id, CursorUser user, long now)
    {
        lock (_lock)
            return Find(id, user, now) is not null && Remove(id);
    }

    /// <summary>Deletes the cursors that have been idle for too long, and returns their number.</summary>
    public int Expire(long now)
    {
        lock (_lock)
        {
            var before = _open.Count;
            foreach (var (id, entry) in _open)
            {
                if (entry.IsExpired(now))
                    Remove(id);
            }

            return before - _open.Count;
        }
    }

    /// <summary>Deletes the cursors that have been idle the longest, if the limit has fallen below their size.</summary>
    public void Trim()
    {
        lock (_lock)
        {
            if (charge.Bytes <= charge.Limit)
                return;
            foreach (var (id, _) in _open.OrderBy(static cursor => cursor.Value.UsedAt).TakeWhile(_ => charge.Bytes > charge.Limit))
                Remove(id);
        }
    }

    /// <summary>As in Redis, a full page is never the last, so a client that has got the rows it asked for can delete the cursor.</summary>
    private static bool IsLast(Range rows, AggregateResult result, long count) =>
        rows.End.Value == result.Count && rows.End.Value - rows.Start.Value < count;

    /// <summary>The user's permissions may have changed since the aggregation.</summary>
    private Entry? Find(long id, CursorUser user, long now) =>
        _open.TryGetValue(id, out var entry) && !entry.IsExpired(now) && user.MayUse(entry.Cursor, entry.UserName) ? entry : null;

    private bool Remove(long id)
    {
        var isRemoved = _open.Remove(id, out var entry);
        charge.Add(-entry?.Cursor.Result.MemoryBytes ?? 0);
        return isRemoved;
    }

    private sealed record Entry(AggregateCursor Cursor, string UserName)
    {
        /// <summary>The index of the next row.</summary>
        public int Next { get; set; }

        public long Count { get; set; } = Cursor.Options.Count;

        public long UsedAt { get; set; }

        public bool IsExpired(long now) => now - UsedAt > Cursor.Options.IdleMilliseconds;
    }
}

/// <summary>A user with its request for a cursor.</summary>
internal readonly ref struct CursorUser(User user, CommandSpec command, RequestArguments arguments)
{
    private readonly RequestArguments _arguments = arguments;

    /// <param name="cursor">It reaches the keys of its index (rule R39).</param>
    /// <param name="owner">The name of the user that has opened it.</param>
    public bool MayUse(AggregateCursor cursor, string owner) =>
        owner == user.Name && user.Authorize(command, _arguments, new KeyReach(cursor.Prefixes)) is null;
}

/// <summary>The rows of one reply.</summary>
/// <param name="Id">The cursor that has the later rows; 0 if there are none.</param>
internal readonly record struct CursorPage(AggregateResult Result, Range Rows, long Id)
{
    public void Write(ReplyWriter reply)
    {
        reply.Array(2);
        Result.Write(reply, Rows);
        reply.Integer(Id);
    }
}
