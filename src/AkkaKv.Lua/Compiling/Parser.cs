namespace AkkaKv.Lua;

/// <summary>
/// A recursive-descent parser, which also resolves names to variables. This part handles tokens, scopes and function bodies.
/// </summary>
internal ref partial struct Parser
{
    /// <summary>The maximum nesting depth, which bounds the recursion of the parser and the code generator.</summary>
    public const int DepthMax = 200;

    private const int LocalsMax = 200;
    private const int UpvaluesMax = 255;

    /// <summary>The surcharge for adding an upvalue to one function.</summary>
    private const int UpvalueSteps = 6;

    /// <summary>The innermost visible variable of each name.</summary>
    private readonly LuaTable _visible;

    /// <summary>Interned strings, so that table lookups mostly succeed by reference comparison.</summary>
    private readonly LuaTable _strings;

    private readonly List<Variable> _scope = [];
    private readonly Meter _meter;
    private Lexer _lexer;
    private Token _token;
    private Token _lookahead;
    private int _lastLine = 1;
    private int _depth;
    private int _loopDepth;
    private int _localCount;
    private FunctionSyntax _function = new(null, 0) { IsVararg = true, UsesVararg = true };

    private Parser(ReadOnlySpan<byte> source, string name, Meter meter)
    {
        _meter = meter;
        _lexer = new Lexer(source, name, meter);
        _visible = new LuaTable(meter, 0, 16);
        _strings = new LuaTable(meter, 0, 64);
        _lookahead = _lexer.Next();
        Advance();
    }

    /// <summary>Compiles a source for the host, with a budget that depends only on its length.</summary>
    public static Prototype Parse(ReadOnlySpan<byte> source, string name)
    {
        var meter = new Meter();
        meter.Reset(new LuaLimits(10_000 + (100L * source.Length), (1 << 20) + (1000L * source.Length)));
        try
        {
            return Parse(source, name, meter);
        }
        catch (LuaLimitException)
        {
            throw new LuaException((LuaValue)$"{name}: the names in this source take too long to tell apart");
        }
    }

    /// <summary>Compiles a source and charges the cost to a run.</summary>
    public static Prototype Parse(ReadOnlySpan<byte> source, string name, Meter meter)
    {
        var parser = new Parser(source, name, meter);
        var main = parser._function;
        main.Body = parser.ParseBlock();
        if (parser._token.Kind != TokenKind.EndOfSource) throw parser.Expected(TokenKind.EndOfSource);
        return FunctionBuilder.Build(main, name, meter);
    }

    private void Advance()
    {
        _lastLine = _token.Line;
        _token = _lookahead;
        if (_token.Kind != TokenKind.EndOfSource) _lookahead = _lexer.Next();
    }

    private bool Accept(TokenKind kind)
    {
        if (_token.Kind != kind) return false;
        Advance();
        return true;
    }

    private void Expect(TokenKind kind)
    {
        if (!Accept(kind)) throw Expected(kind);
    }

    /// <summary>Consumes a closing token. If it is missing, the error names the opening token when that is on another line.</summary>
    private void ExpectClosing(TokenKind kind, TokenKind opening, int line)
    {
        if (Accept(kind)) return;
        if (line == _token.Line) throw Expected(kind);
        throw Error($"'{Lexer.Describe(kind)}' expected (to close '{Lexer.Describe(opening)}' at line {line})");
    }

    private readonly LuaException Expected(TokenKind kind) => Error($"'{Lexer.Describe(kind)}' expected");

    private readonly LuaException Error(string message) => _lexer.Error(message, _token);

    private LuaString ExpectName()
    {
        if (_token.Kind != TokenKind.Name) throw Expected(TokenKind.Name);
        var name = Intern(_token.Text);
        Advance();
        return name;
    }

    private readonly LuaString Intern(LuaString text)
    {
        if (_strings.Get(text).Object is LuaString known) return known;
        _strings.Set(text, text);
        return text;
    }

    private void EnterLevel()
    {
        if (++_depth > DepthMax) throw Error("chunk has too many syntax levels");
    }

    private void LeaveLevel() => _depth--;

    private void Declare(Variable variable)
    {
        if (++_localCount > LocalsMax) throw LimitError(_function, "local variables", LocalsMax);
        variable.Shadowed = _visible.Get(variable.Name).Object as Variable;
        _visible.Set(variable.Name, new LuaValue((object)variable));
        _scope.Add(variable);
    }

    private void CloseScope(int begin)
    {
        for (; _scope.Count > begin; _localCount--)
        {
            var variable = _scope[^1];
            _visible.Set(variable.Name, new LuaValue((object?)variable.Shadowed));
            _scope.RemoveAt(_scope.Count - 1);
        }
    }

    /// <summary>Resolves a name to a local variable, an upvalue or a global.</summary>
    private readonly Expression Resolve(LuaString name, int line)
    {
        if (_visible.Get(name).Object is not Variable variable) return new Expression.Global(line, name);
        variable.IsUsed = true;
        if (variable.Function == _function) return new Expression.Local(line, variable);
        variable.IsCaptured = true;
        return new Expression.Upvalue(line, UpvalueIndex(variable, _function), name);
    }

    private readonly int UpvalueIndex(Variable variable, FunctionSyntax function)
    {
        if (variable.Holder.Function == function) return variable.Holder.UpvalueIndex;
        var outerIndex = UpvalueIndex(variable, function.Outer!);
        var captures = function.Captures ??= [];
        if (captures.Count == UpvaluesMax) throw LimitError(function, "upvalues", UpvaluesMax);
        _meter.Surcharge(UpvalueSteps);
        variable.Holder = (function, captures.Count);
        captures.Add((variable, outerIndex));
        return captures.Count - 1;
    }

    /// <summary>Stores the upvalues of a function that has been parsed, and hands their variables back to the enclosing function.</summary>
    private readonly void CloseUpvalues(FunctionSyntax function)
    {
        if (function.Captures is not { } captures) return;
        if (_meter.IsComplete) _meter.ChargeMemory(UpvalueDescriptor.Bytes * captures.Count);
        function.Upvalues = new UpvalueDescriptor[captures.Count];
        function.Captures = null;
        for (var i = 0; i < captures.Count; i++)
        {
            var (variable, outerIndex) = captures[i];
            variable.Holder = (function.Outer!, outerIndex);
            function.Upvalues[i] = new UpvalueDescriptor(IsRegister: outerIndex < 0, (byte)Math.Max(0, outerIndex));
            if (outerIndex < 0) function.CapturedLocals.Add(variable);
        }
    }

    private readonly LuaException LimitError(FunctionSyntax function, string what, int max)
    {
        var owner = function.Outer is null ? "main function" : $"function at line {function.Line}";
        return Error($"{owner} has more than {max} {what}");
    }

    private Expression.Function ParseFunctionBody(int line, bool isMethod)
    {
        var function = new FunctionSyntax(_function, line);
        var (outer, scope, locals, loops) = (_function, _scope.Count, _localCount, _loopDepth);
        (_function, _localCount, _loopDepth) = (function, 0, 0);
        if (isMethod) AddParameter(Intern(new LuaString("self"u8)));
        Expect((TokenKind)'(');
        if (_token.Kind != (TokenKind)')')
        {
            do
            {
                if (Accept(TokenKind.Dots)) function.IsVararg = true;
                else if (_token.Kind == TokenKind.Name) AddParameter(ExpectName());
                else throw Error("<name> or '...' expected");
            }
            while (!function.IsVararg && Accept((TokenKind)','));
        }

        Expect((TokenKind)')');
        if (function.IsVararg)
        {
            function.ArgumentTable = new Variable(Intern(new LuaString("arg"u8)), function);
            Declare(function.ArgumentTable);
        }

        function.Body = ParseBlock();
        function.LastLine = _token.Line;
        ExpectClosing(TokenKind.EndKeyword, TokenKind.Function, line);
        CloseScope(scope);
        CloseUpvalues(function);
        (_function, _localCount, _loopDepth) = (outer, locals, loops);
        return new Expression.Function(line, function);
    }

    private void AddParameter(LuaString name)
    {
        var parameter = new Variable(name, _function);
        _function.Parameters.Add(parameter);
        Declare(parameter);
    }
}
