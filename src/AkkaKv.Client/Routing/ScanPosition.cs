using System.Text;
using AkkaKv.Resp;

namespace AkkaKv.Client;

/// <summary>
/// How far a scan of all shards has come. It visits one shard at a time, and takes from it the keys of the slots that no earlier visit has
/// covered. A slot that leaves the shard meanwhile is visited again elsewhere, unless some of its keys have been yielded.
/// </summary>
internal sealed class ScanPosition
{
    private readonly SlotState[] _slots = new SlotState[HashSlot.Count];

    /// <summary>The id of the server that gave <see cref="ShardCursor"/>, which is valid only in that server's shard.</summary>
    private string _server = "";

    /// <param name="cursor">0, or the result of <see cref="ToCursor"/>.</param>
    public ScanPosition(ReadOnlySpan<byte> cursor)
    {
        if (cursor.Length < HashSlot.Count)
            return;
        for (var slot = 0; slot < HashSlot.Count; slot++)
            _slots[slot] = (SlotState)cursor[slot];
        var parts = Encoding.ASCII.GetString(cursor[HashSlot.Count..]).Split(' ');
        _server = parts[0];
        ShardCursor = parts[1];
    }

    /// <summary>The order is the priority with which a slot decides where the scan continues.</summary>
    private enum SlotState : byte
    {
        Pending = 0,
        Visiting = 1,
        PartlyYielded = 2,
        Done = 3,
    }

    /// <summary>The cursor for the SCAN of the current shard.</summary>
    public string ShardCursor { get; private set; } = "0";

    /// <summary>The slot in whose shard the scan continues.</summary>
    public int NextSlot => Array.IndexOf(_slots, _slots.Where(static state => state != SlotState.Done).Max());

    /// <summary>Accounts for a server's shard, before and after a page is read there.</summary>
    /// <param name="servers">The ids of the shard's servers.</param>
    /// <returns>A slot that has left although it is partly yielded, so that the scan cannot continue; null if there is none.</returns>
    public int? Observe(IEnumerable<string> servers, IEnumerable<int> slots)
    {
        var isHere = new bool[HashSlot.Count];
        foreach (var slot in servers.Contains(_server) ? slots : [])
            isHere[slot] = true;
        for (var slot = 0; slot < HashSlot.Count; slot++)
        {
            if (!isHere[slot] && _slots[slot] == SlotState.PartlyYielded)
                return slot;
            if (!isHere[slot] && _slots[slot] == SlotState.Visiting)
                _slots[slot] = SlotState.Pending;
        }

        return null;
    }

    /// <summary>Continues the current visit at a server of its shard, or begins one if none has slots left.</summary>
    public void Visit(string server, IEnumerable<int> slots)
    {
        _server = server;
        if (_slots.Any(IsVisited))
            return;
        ShardCursor = "0";
        foreach (var slot in slots.Where(slot => _slots[slot] == SlotState.Pending))
            _slots[slot] = SlotState.Visiting;
    }

    /// <summary>Returns true if a key of the current page is to be yielded, and notes that.</summary>
    public bool Take(ReadOnlySpan<byte> key)
    {
        var slot = HashSlot.Of(key);
        if (!IsVisited(_slots[slot]))
            return false;
        _slots[slot] = SlotState.PartlyYielded;
        return true;
    }

    /// <summary>Returns the cursor after the current page; 0 at the end.</summary>
    /// <param name="shardCursor">The cursor of the shard's reply.</param>
    public byte[] ToCursor(string shardCursor)
    {
        var slots = Array.ConvertAll(_slots, state => (byte)(shardCursor == "0" && IsVisited(state) ? SlotState.Done : state));
        return slots.AsSpan().ContainsAnyExcept((byte)SlotState.Done)
            ? [.. slots, .. Encoding.ASCII.GetBytes($"{_server} {shardCursor}")]
            : [(byte)'0'];
    }

    private static bool IsVisited(SlotState state) => state is SlotState.Visiting or SlotState.PartlyYielded;
}
