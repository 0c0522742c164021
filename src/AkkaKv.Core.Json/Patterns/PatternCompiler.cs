using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Json;

/// <summary>Compiles the regular expressions of filters. The syntax is that of Redis, which has no backreferences or lookaround.</summary>
internal ref struct PatternCompiler
{
    /// <summary>The most instructions, with all repetitions written out. Each may be visited for every character of a text.</summary>
    public const int InstructionsMax = 32 * 1024;

    /// <summary>The deepest nesting of groups, which bounds the recursion.</summary>
    public const int DepthMax = 64;

    /// <summary>The cost of a byte of the expression, in visited elements, and the memory of an instruction while it is matched.</summary>
    private const int ByteCost = 16;
    private const int InstructionBytes = 128;

    private static readonly CharacterSet Nothing = new([]);
    private static readonly CharacterSet LineFeed = CharacterSet.Of("\n\n");

    private readonly List<PatternInstruction> _program = [];
    private readonly WorkBudget _budget;
    private PatternReader _reader;
    private Modes _modes;

    private PatternCompiler(ReadOnlySpan<byte> text, WorkBudget budget)
    {
        _reader = new PatternReader(text);
        _budget = budget;
    }

    /// <summary>The flags of <c>(?imsU)</c>, in that order. Laziness does not change whether a text matches.</summary>
    [Flags]
    private enum Modes
    {
        None = 0,
        IgnoresCase = 1,
        MultiLine = 2,
        DotMatchesAll = 4,
        Lazy = 8,
    }

    /// <summary>Returns the problem of an invalid expression, or null. There is no pattern then, or if the budget is exhausted.</summary>
    public static string? Compile(ReadOnlySpan<byte> text, WorkBudget budget, out Pattern? pattern)
    {
        pattern = null;
        if (!budget.Visit((long)text.Length * ByteCost)) return null;
        var compiler = new PatternCompiler(text, budget);
        compiler.ReadAlternatives(depth: 0);
        if (compiler._reader.Next >= 0) compiler._reader.Fail("a group is not opened");
        if (compiler._reader.Problem is { } problem) return $"the regular expression is invalid: {problem}";
        if (budget.Allocate((long)compiler._program.Count * InstructionBytes)) pattern = new Pattern([.. compiler._program]);
        return null;
    }

    private void ReadAlternatives(int depth)
    {
        var exits = new List<int>();
        while (true)
        {
            var start = _program.Count;
            while (_reader.Next is not (-1 or '|' or ')')) ReadRepeated(depth);
            if (!_reader.TryTake("|"u8) || !HasRoom(2)) break;
            _program.Insert(start, new(PatternOperation.Fork, _program.Count - start + 2));
            exits.Add(_program.Count);
            _program.Add(default);
        }

        foreach (var exit in exits) _program[exit] = new(PatternOperation.Jump, _program.Count - exit);
    }

    private void ReadRepeated(int depth)
    {
        var start = _program.Count;
        if (_reader.TryTake("("u8)) ReadGroup(depth + 1);
        else if (HasRoom(1)) _program.Add(ReadAtom());
        while (ReadCounts() is var (min, max))
        {
            _reader.TryTake("?"u8);
            Repeat(start, min, max);
        }
    }

    private (int Min, int? Max)? ReadCounts()
    {
        if (_reader.TryTake("*"u8)) return (0, null);
        if (_reader.TryTake("+"u8)) return (1, null);
        if (_reader.TryTake("?"u8)) return (0, 1);
        if (!_reader.TryTake("{"u8)) return null;
        var min = _reader.TakeCount();
        var max = _reader.TryTake(","u8) ? _reader.TakeCount() : min;
        if (min is not null && !(max < min) && _reader.TryTake("}"u8)) return (min.Value, max);
        _reader.Fail("a repetition must be {n}, {n,} or {n,m}");
        return null;
    }

    /// <summary>Repeats the instructions from an index on.</summary>
    private void Repeat(int start, int min, int? max)
    {
        var body = _program[start..];
        if (body.Count == 0 || !HasRoom(((max ?? min + 1L) * (body.Count + 1)) + 1 - body.Count)) return;
        _budget.Visit(body.Count);
        _program.RemoveRange(start, body.Count);
        for (var i = 0; i < (max ?? min + 1); i++)
        {
            // An optional copy is skipped together with all later ones, so that a character does not visit each of them.
            if (i >= min) _program.Add(new(PatternOperation.Fork, (max - i) * (body.Count + 1) ?? body.Count + 2));
            _program.AddRange(body);
        }

        if (max is null) _program.Add(new(PatternOperation.Jump, -body.Count - 1));
    }

    private void ReadGroup(int depth)
    {
        if (depth > DepthMax) _reader.Fail($"groups can be nested {DepthMax} deep");
        var outer = _modes;
        if (_reader.TryTake("?P<"u8) || _reader.TryTake("?<"u8))
        {
            while (_reader.Next >= 0 && CharacterSet.Words.Contains(_reader.Next)) _reader.TakeCharacter();
            if (!_reader.TryTake(">"u8)) _reader.Fail("lookaround is not supported");
        }
        else if (_reader.TryTake("?"u8))
        {
            ReadModes();
            if (_reader.TryTake(")"u8)) return; // The modes hold to the end of the enclosing group.
            if (!_reader.TryTake(":"u8)) _reader.Fail("a group may have only the flags i, m, s and U");
        }

        ReadAlternatives(depth);
        if (!_reader.TryTake(")"u8)) _reader.Fail("a group is not closed");
        _modes = outer;
    }

    private void ReadModes()
    {
        for (var isOn = true; _reader.Next is 'i' or 'm' or 's' or 'U' or '-';)
        {
            var index = "imsU".IndexOf((char)_reader.TakeCharacter(), StringComparison.Ordinal);
            if (index < 0) isOn = false;
            else _modes = isOn ? _modes | (Modes)(1 << index) : _modes & ~(Modes)(1 << index);
        }
    }

    private PatternInstruction ReadAtom()
    {
        var isMultiLine = _modes.HasFlag(Modes.MultiLine);
        if (_reader.TryTake("^"u8)) return new(isMultiLine ? PatternOperation.LineStart : PatternOperation.TextStart);
        if (_reader.TryTake("$"u8)) return new(isMultiLine ? PatternOperation.LineEnd : PatternOperation.TextEnd);
        if (_reader.TryTake(@"\A"u8)) return new(PatternOperation.TextStart);
        if (_reader.TryTake(@"\z"u8)) return new(PatternOperation.TextEnd);
        if (_reader.TryTake(@"\b"u8)) return new(PatternOperation.WordBoundary);
        if (_reader.TryTake(@"\B"u8)) return new(PatternOperation.NoWordBoundary);
        if (_reader.TryTake("."u8))
            return new(PatternOperation.OtherCharacter, Set: _modes.HasFlag(Modes.DotMatchesAll) ? Nothing : LineFeed);
        if (_reader.Next is '*' or '+' or '?' or '{') _reader.Fail("a repetition follows nothing");

        var isClass = _reader.TryTake("["u8);
        var operation = isClass && _reader.TryTake("^"u8) ? PatternOperation.OtherCharacter : PatternOperation.Character;
        return new(operation, Set: isClass ? _reader.TakeClass() : _reader.TakeAtom(), IgnoresCase: _modes.HasFlag(Modes.IgnoresCase));
    }

    /// <summary>Charges for more instructions. Returns false, and stops the reader, if they are too many.</summary>
    private bool HasRoom(long instructions)
    {
        if (_program.Count + instructions <= InstructionsMax && _budget.Visit(Math.Max(0, instructions))) return true;
        _reader.Fail($"it is longer than {InstructionsMax} instructions");
        return false;
    }
}
