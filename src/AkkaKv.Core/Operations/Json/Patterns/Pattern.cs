using System.Text;

namespace AkkaKv.Core.Operations.Json;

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
/// which no library promises. Not thread-safe.
/// </summary>
/// <param name="program">The text matches when a path through the instructions reaches their end.</param>
internal sealed class Pattern(PatternInstruction[] program)
{
    private const int NoCharacter = -1;

    /// <summary>The last <see cref="_round"/> in which each instruction was reached.</summary>
    private readonly long[] _reached = new long[program.Length];
    private readonly Stack<int> _pending = new();
    private readonly List<int> _next = [];
    private long _round;

    /// <summary>Returns true if any part of a text matches.</summary>
    public bool IsMatch(ReadOnlySpan<byte> text, WorkBudget budget)
    {
        _pending.Clear();
        for (var previous = NoCharacter; ;)
        {
            Rune.DecodeFromUtf8(text, out var rune, out var length);
            var character = text.IsEmpty ? NoCharacter : rune.Value;
            _pending.Push(0);
            if (Advance(previous, character, budget)) return true;
            if (text.IsEmpty || budget.IsExhausted) return false;
            foreach (var index in _next) _pending.Push(index);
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
    private bool Advance(int previous, int character, WorkBudget budget)
    {
        var otherCase = character == NoCharacter ? character : LetterCase.ToOther(character);
        _round++;
        _next.Clear();
        while (_pending.TryPop(out var index) && budget.Visit(2))
        {
            if (index == program.Length) return true;
            if (_reached[index] == _round) continue;
            _reached[index] = _round;
            var (operation, distance, set, ignoresCase) = program[index];
            if (operation is PatternOperation.Jump or PatternOperation.Fork) _pending.Push(index + distance);
            if (Passes(operation, previous, character)) _pending.Push(index + 1);
            if (set is not null
                && (set.Contains(character) || (ignoresCase && set.Contains(otherCase))) == (operation == PatternOperation.Character))
            {
                _next.Add(index + 1);
            }
        }

        return false;
    }
}
