using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

internal enum PatternOperation
{
    /// <summary>Consumes a character of a set, or one that is not in it.</summary>
    Character,
    OtherCharacter,
    Jump,

    /// <summary>Continues both with the next instruction and at a distance.</summary>
    Fork,
    TextStart,
    TextEnd,
    LineStart,
    LineEnd,
    WordBoundary,
    NoWordBoundary,
}

/// <param name="Distance">The target of a jump or fork, relative to the instruction, so that a part of a program can be repeated.</param>
internal readonly record struct PatternInstruction(
    PatternOperation Operation, int Distance = 0, CharacterSet? Set = null, bool IgnoresCase = false);

/// <summary>
/// A regular expression as a nondeterministic automaton (Thompson). Matching never backtracks, and its cost is the same on all replicas,
/// which no library promises. Thread-safe, because the paths of a search index are shared by its writer and its queries.
/// </summary>
/// <param name="program">The text matches when a path through the instructions reaches their end.</param>
internal sealed class Pattern(PatternInstruction[] program)
{
    private const int NoCharacter = -1;

    /// <summary>The state that the last match has left for reuse; null while a match has it.</summary>
    private MatchState? _idle;

    /// <summary>The number of instructions. A character costs at most four elements of work for each.</summary>
    public int Length => program.Length;

    /// <summary>Returns true if any part of a text matches.</summary>
    public bool IsMatch(ReadOnlySpan<byte> text, WorkBudget budget)
    {
        var state = Interlocked.Exchange(ref _idle, null) ?? new MatchState(program.Length);
        var isMatch = IsMatch(text, state, budget);
        Volatile.Write(ref _idle, state);
        return isMatch;
    }

    private bool IsMatch(ReadOnlySpan<byte> text, MatchState state, WorkBudget budget)
    {
        state.Pending.Clear();
        var previous = NoCharacter;
        while (true)
        {
            Rune.DecodeFromUtf8(text, out var rune, out var length);
            var character = text.IsEmpty ? NoCharacter : rune.Value;
            state.Pending.Push(0);
            if (Advance(state, previous, character, budget)) return true;
            if (text.IsEmpty || budget.IsExhausted) return false;
            foreach (var index in state.Next) state.Pending.Push(index);
            text = text[length..];
            previous = character;
        }
    }

    private static bool IsBoundary(int previous, int next) => CharacterSet.Words.Contains(previous) != CharacterSet.Words.Contains(next);

    private static bool Passes(PatternOperation operation, int previous, int next) => operation switch
    {
        PatternOperation.TextStart => previous == NoCharacter,
        PatternOperation.TextEnd => next == NoCharacter,
        PatternOperation.LineStart => previous is NoCharacter or '\n',
        PatternOperation.LineEnd => next is NoCharacter or '\n',
        PatternOperation.WordBoundary => IsBoundary(previous, next),
        PatternOperation.NoWordBoundary => !IsBoundary(previous, next),
        _ => operation == PatternOperation.Fork,
    };

    /// <summary>Follows the pending instructions, and lists those that come after the character. Returns true on a match.</summary>
    private bool Advance(MatchState state, int previous, int character, WorkBudget budget)
    {
        var otherCase = character == NoCharacter ? character : LetterCase.ToOther(character);
        var reached = state.Reached;
        var pending = state.Pending;
        var round = ++state.Round;
        state.Next.Clear();
        while (pending.TryPop(out var index) && budget.Visit(2))
        {
            if (index == program.Length) return true;
            if (reached[index] == round) continue;
            reached[index] = round;
            var (operation, distance, set, ignoresCase) = program[index];
            if (operation is PatternOperation.Jump or PatternOperation.Fork) pending.Push(index + distance);
            if (Passes(operation, previous, character)) pending.Push(index + 1);
            if (set is not null
                && (set.Contains(character) || (ignoresCase && set.Contains(otherCase))) == (operation == PatternOperation.Character))
            {
                state.Next.Add(index + 1);
            }
        }

        return false;
    }

    private sealed class MatchState(int instructions)
    {
        /// <summary>The last <see cref="Round"/> in which each instruction was reached.</summary>
        public long[] Reached { get; } = new long[instructions];

        public Stack<int> Pending { get; } = new();

        public List<int> Next { get; } = [];

        public long Round { get; set; }
    }
}
