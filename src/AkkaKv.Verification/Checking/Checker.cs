namespace AkkaKv.Verification;

/// <summary>The result of a linearizability check.</summary>
internal enum Verdict
{
    /// <summary>Some sequential order explains every reply.</summary>
    Ok,

    /// <summary>No sequential order explains every reply.</summary>
    Illegal,

    /// <summary>The search exceeded its budget, because the history has too many concurrent operations.</summary>
    Unknown,
}

/// <summary>
/// Checks linearizability: whether the operations on a key could have happened one at a time, each between its invocation and its return
/// (Herlihy and Wing 1990). Uses the search of Wing and Gong (1993) with the memoization of Lowe (2017), which visits each set of
/// linearized operations and its resulting value once. Linearizability is a local property, so each key is checked separately.
/// </summary>
internal static class Checker
{
    /// <summary>The number of configurations to memoize before giving up. This bounds memory to a few hundred MB.</summary>
    public const int ConfigurationsMax = 2_000_000;

    /// <summary>Checks the operations on one key. Their order in the list does not matter.</summary>
    public static Verdict Check(IReadOnlyList<RecordedOperation> operations, int configurationsMax = ConfigurationsMax)
    {
        // A read without a reply constrains nothing.
        var relevant = operations.Where(operation => !(operation.IsUnknown && operation.Kind == OperationKind.Get)).ToList();
        return new Search(relevant, configurationsMax).Run();
    }

    /// <summary>Checks every key of a history, and returns the keys whose verdict is not <see cref="Verdict.Ok"/>.</summary>
    public static IReadOnlyList<(string Key, Verdict Verdict, IReadOnlyList<RecordedOperation> Operations)> CheckKeys(
        IEnumerable<RecordedOperation> history, int configurationsMax = ConfigurationsMax)
    {
        var failures = new List<(string, Verdict, IReadOnlyList<RecordedOperation>)>();
        foreach (var group in history.GroupBy(operation => operation.Key).OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            var operations = group.ToList();
            var verdict = Check(operations, configurationsMax);
            if (verdict != Verdict.Ok)
                failures.Add((group.Key, verdict, operations));
        }

        return failures;
    }

    private sealed class Search
    {
        private readonly List<RecordedOperation> _operations;
        private readonly int _configurationsMax;
        private readonly Event _head = new(-1, false);
        private readonly HashSet<Configuration> _seen = [];
        private readonly Stack<(Event Call, string? Value)> _choices = new();
        private readonly ulong[] _linearized;
        private int _pendingCount;

        public Search(List<RecordedOperation> operations, int configurationsMax)
        {
            _operations = operations;
            _configurationsMax = configurationsMax;
            _linearized = new ulong[(operations.Count + 63) / 64];
            _pendingCount = operations.Count(operation => !operation.IsUnknown);
            LinkEvents();
        }

        /// <summary>
        /// Scans the events in time order. A call is linearized if the model allows it, and the scan restarts without it. Reaching the
        /// return of an operation that is not yet linearized means that an earlier choice was wrong, so the search backtracks.
        /// </summary>
        public Verdict Run()
        {
            string? value = null;
            var current = _head.Next;
            while (_pendingCount > 0)
            {
                if (current is { IsReturn: false })
                {
                    if (TryLinearize(current, ref value))
                        current = _head.Next;
                    else
                        current = current.Next;
                    if (_seen.Count > _configurationsMax)
                        return Verdict.Unknown;
                    continue;
                }

                if (_choices.Count == 0)
                    return Verdict.Illegal;
                current = Backtrack(ref value);
            }

            return Verdict.Ok;
        }

        private bool TryLinearize(Event call, ref string? value)
        {
            if (!RegisterModel.TryStep(value, _operations[call.OperationIndex], out var next))
                return false;

            _linearized[call.OperationIndex / 64] |= 1UL << (call.OperationIndex % 64);
            if (!_seen.Add(new Configuration((ulong[])_linearized.Clone(), next)))
            {
                _linearized[call.OperationIndex / 64] &= ~(1UL << (call.OperationIndex % 64));
                return false;
            }

            _choices.Push((call, value));
            value = next;
            call.Lift();
            if (!_operations[call.OperationIndex].IsUnknown)
                _pendingCount--;
            return true;
        }

        private Event? Backtrack(ref string? value)
        {
            var (call, before) = _choices.Pop();
            value = before;
            _linearized[call.OperationIndex / 64] &= ~(1UL << (call.OperationIndex % 64));
            call.Unlift();
            if (!_operations[call.OperationIndex].IsUnknown)
                _pendingCount++;
            return call.Next;
        }

        // At equal times calls sort before returns, so operations whose intervals touch are concurrent.
        private void LinkEvents()
        {
            var events = new List<(long Time, Event Event)>();
            for (var i = 0; i < _operations.Count; i++)
            {
                var call = new Event(i, false);
                events.Add((_operations[i].Invoked, call));
                if (_operations[i].IsUnknown)
                    continue;

                call.Return = new Event(i, true);
                events.Add((_operations[i].Returned, call.Return));
            }

            var last = _head;
            foreach (var (_, next) in events.OrderBy(e => e.Time).ThenBy(e => e.Event.IsReturn).ThenBy(e => e.Event.OperationIndex))
            {
                last.Next = next;
                next.Previous = last;
                last = next;
            }
        }
    }

    /// <summary>A call or a return in the linked list of events that are not yet linearized.</summary>
    private sealed class Event(int operationIndex, bool isReturn)
    {
        public int OperationIndex { get; } = operationIndex;

        public bool IsReturn { get; } = isReturn;

        public Event? Return { get; set; }

        public Event? Previous { get; set; }

        public Event? Next { get; set; }

        /// <summary>Unlinks the call and its return. Both retain their own links, so they can be relinked in reverse order.</summary>
        public void Lift()
        {
            Unlink();
            Return?.Unlink();
        }

        public void Unlift()
        {
            Return?.Relink();
            Relink();
        }

        private void Unlink()
        {
            Previous!.Next = Next;
            Next?.Previous = Previous;
        }

        private void Relink()
        {
            Previous!.Next = this;
            Next?.Previous = this;
        }
    }

    /// <summary>A search state: the set of linearized operations and the resulting value.</summary>
    private readonly struct Configuration(ulong[] linearized, string? value) : IEquatable<Configuration>
    {
        private readonly ulong[] _linearized = linearized;
        private readonly string? _value = value;

        public bool Equals(Configuration other) => _value == other._value && _linearized.AsSpan().SequenceEqual(other._linearized);

        public override bool Equals(object? obj) => obj is Configuration other && Equals(other);

        public override int GetHashCode()
        {
            var hash = new HashCode();
            foreach (var word in _linearized)
                hash.Add(word);
            hash.Add(_value);
            return hash.ToHashCode();
        }
    }
}
