using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Server;
using AkkaKv.Core.Operations.Transactions;
using AkkaKv.Core.State;
using static AkkaKv.Core.Tests.State.TestLog;

namespace AkkaKv.Core.Tests.State;

/// <summary>A listener receives every change in order, under its Redis event name, once the change is visible.</summary>
public sealed class ChangeFeedTests
{
    private readonly TestLog _log = new();
    private readonly RecordingListener _listener;

    public ChangeFeedTests()
    {
        _log.State.Feed = new ChangeFeed();
        _listener = new RecordingListener(_log.State);
        _log.State.Feed.Add(_listener);
    }

    [Theory]
    [InlineData("SET a 1", "new a, set a")]
    [InlineData("SET s 1", "set s")]
    [InlineData("SET s 1 PX 500", "set s, expire s")]
    [InlineData("SET s 1 PXAT 5", "del s")]
    [InlineData("SET s 1 NX", "")]
    [InlineData("SET timed 1 KEEPTTL", "set timed")]
    [InlineData("PSETEX s 500 1", "set s, expire s")]
    [InlineData("MSET s 1 a 2", "set s, new a, set a")]
    [InlineData("GETSET s 1", "set s")]
    [InlineData("GETDEL s", "del s")]
    [InlineData("GETEX s EX 5", "expire s")]
    [InlineData("GETEX timed PERSIST", "persist timed")]
    [InlineData("INCR s", "incrby s")]
    [InlineData("DECRBY timed 3", "incrby timed")]
    [InlineData("INCRBYFLOAT s 1.5", "incrbyfloat s")]
    [InlineData("APPEND s 1", "append s")]
    [InlineData("SETRANGE s 0 77", "setrange s")]
    [InlineData("SETBIT s 3 1", "setbit s")]
    [InlineData("BITFIELD s INCRBY u8 0 1", "setbit s")]
    [InlineData("BITFIELD s GET u8 0", "")]
    [InlineData("BITOP NOT a s", "new a, set a")]
    [InlineData("PFADD p x", "new p, pfadd p")]
    [InlineData("DEL s none h", "del s, del h")]
    [InlineData("EXPIRE s 5", "expire s")]
    [InlineData("EXPIRE h 5", "expire h")]
    [InlineData("EXPIRE s -1", "del s")]
    [InlineData("PERSIST timed", "persist timed")]
    [InlineData("RENAME s a", "rename_from s, new a, rename_to a")]
    [InlineData("RENAME s timed", "rename_from s, rename_to timed")]
    [InlineData("RENAME s s", "")]
    [InlineData("COPY s a", "new a, copy_to a")]
    [InlineData("MOVE s 3", "move_from s, new 3:s, move_to 3:s")]
    [InlineData("HSET h a 1", "hset h")]
    [InlineData("HSETNX h b 1", "hset h")]
    [InlineData("HINCRBY h f 1", "hincrby h")]
    [InlineData("HDEL h f", "hdel h, del h")]
    [InlineData("HDEL h none", "")]
    [InlineData("HPEXPIRE h 500 FIELDS 1 f", "hexpire h")]
    [InlineData("HPEXPIRE h 0 FIELDS 1 f", "hdel h, del h")]
    [InlineData("HSETEX h EX 5 FIELDS 1 f 2", "hset h, hexpire h")]
    [InlineData("HGETEX h EX 5 FIELDS 1 f", "hexpire h")]
    [InlineData("HGETDEL h FIELDS 1 f", "hdel h, del h")]
    [InlineData("SADD set 2 1", "sadd set")]
    [InlineData("SPOP set 9", "spop set, del set")]
    [InlineData("SMOVE set a 1", "srem set, del set, new a, sadd a")]
    [InlineData("SUNIONSTORE a set", "new a, sunionstore a")]
    [InlineData("SDIFFSTORE h set set", "del h")]
    [InlineData("LPUSH a 1 2", "new a, lpush a")]
    [InlineData("RPUSHX l 1", "rpush l")]
    [InlineData("LMPOP 2 none l RIGHT COUNT 5", "rpop l, del l")]
    [InlineData("LMOVE l a LEFT RIGHT", "new a, rpush a, lpop l")]
    [InlineData("RPOPLPUSH l l", "lpush l, rpop l")]
    [InlineData("LTRIM l 5 9", "ltrim l, del l")]
    [InlineData("ZADD z 2 a", "zadd z")]
    [InlineData("ZADD z 1 a", "")]
    [InlineData("ZADD z INCR 1 a", "zincr z")]
    [InlineData("ZINCRBY z 1 a", "zincr z")]
    [InlineData("ZMPOP 1 z MAX", "zpopmax z, del z")]
    [InlineData("ZREMRANGEBYRANK z 0 0", "zremrangebyrank z, del z")]
    [InlineData("ZUNIONSTORE a 2 z set", "new a, zunionstore a")]
    [InlineData("GEOADD a 1 1 x", "new a, zadd a")]
    [InlineData("GEORADIUS z 0 0 1e9 m STORE a", "new a, georadiusstore a")]
    [InlineData("GEOSEARCHSTORE a z FROMMEMBER a BYRADIUS 0 m", "new a, geosearchstore a")]
    [InlineData("XADD stream MAXLEN 1 * a 1", "xadd stream, xtrim stream")]
    [InlineData("XADD a * a 1", "new a, xadd a")]
    [InlineData("XDEL stream 1", "xdel stream")]
    [InlineData("XGROUP CREATE stream other 0", "xgroup-create stream")]
    [InlineData("XREADGROUP GROUP g c STREAMS stream >", "xreadgroup stream, xgroup-createconsumer stream")]
    [InlineData("FLUSHDB", "*")]
    [InlineData("SWAPDB 0 2", "*, 2:*")]
    [InlineData("GET s", "")]
    public void Change_has_the_Redis_event_name(string command, string expected)
    {
        _log.Do("SET", "s", "6");
        _log.Do("SET", "timed", "5", "EX", "100");
        _log.Do("HSET", "h", "f", "1");
        _log.Do("SADD", "set", "1");
        _log.Do("RPUSH", "l", "1", "2");
        _log.Do("ZADD", "z", "1", "a");
        _log.Do("XADD", "stream", "1", "a", "1");
        _log.Do("XGROUP", "CREATE", "stream", "g", "0");
        _listener.Take();
        _log.Do(command.Split(' '));
        Assert.Equal(expected, _listener.Take());
    }

    [Theory]
    [InlineData("SET s 1", "overwritten s, set s")]
    [InlineData("MSET h 1", "overwritten h, type_changed h, set h")]
    [InlineData("SUNIONSTORE s set", "overwritten s, type_changed s, sunionstore s")]
    [InlineData("RENAME s h", "rename_from s, rename_to h, overwritten h, type_changed h")]
    [InlineData("APPEND s 1", "append s")]
    [InlineData("SADD set 5", "sadd set")]
    [InlineData("SET new 1", "new new, set new")]
    public void Overwrite_is_reported_when_the_whole_value_is_replaced(string command, string expected)
    {
        _listener.WantsOverwrites = true;
        Change_has_the_Redis_event_name(command, expected);
    }

    [Fact]
    public void Filters_and_sketches_report_changes_under_the_names_of_their_commands()
    {
        _log.RaiseTo(FeatureLevel.Current);
        string[] commands =
            ["BF.ADD b x", "BF.ADD b x", "CF.ADD c x", "CF.DEL c y", "CF.DEL c x", "TDIGEST.CREATE t", "TDIGEST.MERGE t 1 t"];

        foreach (var command in commands) _log.Do(command.Split(' '));

        Assert.Equal("new b, bf.add b, new c, cf.add c, cf.del c, new t, tdigest.create t, tdigest.merge t", _listener.Take());
    }

    [Fact]
    public void Expiry_and_eviction_are_reported_when_the_key_is_removed()
    {
        _log.Do("SET", "met", "1", "PX", "10");
        _log.Do("SET", "swept", "1", "PX", "10");
        _log.Do("HSET", "h", "f", "1", "g", "1");
        _log.Do("HPEXPIRE", "h", "10", "FIELDS", "1", "f");
        _log.Do("SET", "idle", "1");
        _listener.Take();
        _log.Timestamp += 10;
        _log.Do("EXISTS", "swept");
        Assert.Equal("expired swept", _listener.Take());

        var due = new List<Item>();
        _log.State.CollectExpired(_log.Timestamp, 10, due);
        foreach (var item in due.OrderByDescending(static item => Text(item.Key))) Remove<ExpireIfUnchanged>(item);
        Remove<EvictIfUnchanged>(_log.State.Find(Bytes("idle"))!);
        Assert.Equal("expired met, hexpired h, evicted idle", _listener.Take());
    }

    [Fact]
    public void Rolled_back_transaction_reports_no_changes()
    {
        _log.Do("SET", "a", "1");
        _listener.Take();
        Exec("SET a 2", "DEL a");
        Assert.Equal("set a, del a", _listener.Take());
        Exec(["SET b 1", "SETRANGE b 8000000 x", .. Enumerable.Repeat("GET b", 5)]);
        Assert.Equal("", _listener.Take());
        Assert.False(_listener.IsExpecting);
    }

    [Fact]
    public void Only_active_listeners_receive_the_changes_they_want()
    {
        _listener.Wanted = "a";
        _log.Do("MSET", "a", "1", "b", "2");
        Assert.Equal("new a, set a", _listener.Take());
        _listener.IsListening = false;
        _listener.Wanted = null;
        _log.Do("SET", "a", "3");
        Assert.Equal("", _listener.Take());
        _log.State.Feed!.Remove(_listener);
        _listener.IsListening = true;
        _log.Do("SET", "a", "4");
        Assert.Equal("", _listener.Take());
    }

    [Fact]
    public void Inactive_listener_learns_of_each_visible_entry_that_changed_data()
    {
        _listener.IsListening = false;
        _log.Do("SET", "a", "1");
        var first = _log.State.AppliedIndex;
        _log.Do("DEL", "none");
        _log.Do("FLUSHALL");

        Assert.Equal([first, first.Next.Next], _listener.Entries);
    }

    [Fact]
    public void Listener_does_not_receive_changes_wanted_only_by_others()
    {
        var (filtered, absent) =
            (new RecordingListener(_log.State) { Wanted = "b" }, new RecordingListener(_log.State) { IsListening = false });
        _log.State.Feed!.Add(filtered);
        _log.State.Feed.Add(absent);
        Exec("MSET a 1 b 2", "FLUSHDB");

        Assert.Equal("new a, set a, new b, set b, *", _listener.Take());
        Assert.Equal("new b, set b, *", filtered.Take());
        Assert.Equal("", absent.Take());
    }

    [Fact]
    public void Changes_beyond_the_memory_of_an_entry_are_reported_as_a_replacement()
    {
        _log.RaiseTo(FeatureLevel.Current);
        _log.LimitMemory(64 * 1024);

        Exec([.. Enumerable.Repeat("SET a 1", 1000)]);
        Assert.Matches("^new a(, set a){100,300}, all$", _listener.Take());
        Exec([.. Enumerable.Range(0, 1000).Select(static i => $"SET {i} 1")]);
        Assert.Equal(TooLarge, _log.LastResults);
        Assert.Equal("", _listener.Take());
        _log.Do("DEL", "a");
        Assert.Equal("del a", _listener.Take());
    }

    private void Remove<T>(Item item)
        where T : RemovalIfUnchanged => _log.RunInternal(writer => RemovalIfUnchanged.Write<T>(writer, item, 0));

    private void Exec(params string[] commands)
    {
        var queue = new OperationWriter();
        foreach (var command in commands) queue.Add(command.Split(' '));
        _log.Run(writer => Transaction.Begin(writer, queue, 0));
    }

    private sealed class RecordingListener(KeyValueState state) : IChangeListener
    {
        private readonly List<string> _events = [];

        public bool IsListening { get; set; } = true;

        public string? Wanted { get; set; }

        public bool WantsOverwrites { get; set; }

        public bool IsExpecting { get; private set; }

        public List<LogIndex> Entries { get; } = [];

        public void OnAnyChange() => Entries.Add(state.AppliedIndex);

        public void OnChanging()
        {
            Assert.False(IsExpecting);
            IsExpecting = true;
        }

        public bool Wants(int database, ReadOnlySpan<byte> key, KeyEvent keyEvent) =>
            (WantsOverwrites || keyEvent.Kind is not (KeyEvents.Overwritten or KeyEvents.TypeChanged))
                && (Wanted is null || Text(key) == Wanted);

        public void OnApplied(LogIndex index, ReadOnlySpan<KeyChange> changes)
        {
            Assert.Equal(index, state.AppliedIndex);
            Assert.True(IsExpecting);
            IsExpecting = false;
            foreach (var change in changes)
            {
                var key = change.Key is null ? "*" : Text(change.Key);
                var qualifiedKey = change.Database == 0 ? key : $"{change.Database}:{key}";
                _events.Add($"{change.Event.Name} {qualifiedKey}".Trim());
            }

            // The type reported by the last change must match what readers find.
            if (changes is [.., { Key: not null } last]) Assert.Equal(state.Find(last.Key, last.Database)?.Type, last.Type);
        }

        public void OnReplaced() => _events.Add("all");

        public string Take()
        {
            var events = string.Join(", ", _events);
            _events.Clear();
            return events;
        }
    }
}
