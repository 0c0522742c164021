using AkkaKv.Core.Operations;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.SortedSets;

/// <summary>
/// Sets the scores for one command. Distinct members are written as one batch, which is much cheaper. If a member is repeated, they are
/// written one at a time, because each write depends on the previous one.
/// </summary>
internal ref struct ScoreBatch
{
    private static readonly KeyHash Hash = new(default);

    private readonly ScoreIndexEdit? _edit;
    private readonly TreeWriter? _writer;
    private SortedSetValue _set;

    /// <param name="members">The arguments, starting at the first member.</param>
    /// <param name="step">The number of arguments from one member to the next.</param>
    public ScoreBatch(SortedSetValue set, RequestArguments members, int step, TreeWriter? writer = null)
    {
        _set = set;
        _writer = writer;
        if (members.Count > step && AreDistinct(members, step))
        {
            _edit = new ScoreIndexEdit(set.ScoreIndex, (members.Count + step - 1) / step);
        }
    }

    /// <summary>The number of members added or updated.</summary>
    public long Changes { get; private set; }

    /// <summary>The number of members added.</summary>
    public long Added { get; private set; }

    /// <summary>Sets a member's score if the options allow it; see <see cref="ZAddOptions.TryDecide"/>.</summary>
    public bool TryPut(ref Execution x, in ZAddOptions options, ReadOnlySpan<byte> member, ref double score, out bool isPut)
    {
        var cursor = _set.ScoreIndex.FindMember(member);
        if (!options.TryDecide(ref x, cursor, ref score, out isPut, out var isChange)) return false;
        if (!isChange) return true;
        Changes++;
        if (!cursor.IsFound) Added++;
        if (_edit is null) _set = _set.Put(ref cursor, member, score, _writer);
        else _edit.Put(member, SortedSetValue.NumberOf(score));
        return true;
    }

    /// <summary>Returns the set with all changes applied.</summary>
    public readonly SortedSetValue Complete() => _edit is null ? _set : new SortedSetValue(_edit.Complete());

    public readonly void Dispose() => _edit?.Dispose();

    private static bool AreDistinct(RequestArguments members, int step)
    {
        var hashes = new ulong[(members.Count + step - 1) / step];
        for (var i = 0; i < hashes.Length; i++) hashes[i] = Hash.Compute(members[i * step]);
        Array.Sort(hashes);
        for (var i = 1; i < hashes.Length; i++)
        {
            if (hashes[i] == hashes[i - 1]) return false;
        }

        return true;
    }
}
