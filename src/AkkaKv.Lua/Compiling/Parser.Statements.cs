namespace AkkaKv.Lua;

internal ref partial struct Parser
{
    private readonly bool IsAtEndOfBlock =>
        _token.Kind is TokenKind.EndOfSource or TokenKind.EndKeyword or TokenKind.Else or TokenKind.ElseIf or TokenKind.Until;

    /// <summary>Parses a block in a new scope.</summary>
    private List<Statement> ParseBlock()
    {
        var begin = _scope.Count;
        var statements = ParseStatements();
        CloseScope(begin);
        return statements;
    }

    /// <summary>Parses statements and leaves their local variables in scope.</summary>
    private List<Statement> ParseStatements()
    {
        EnterLevel();
        var statements = new List<Statement>();
        while (!IsAtEndOfBlock)
        {
            var statement = ParseStatement();
            statements.Add(statement);
            Accept((TokenKind)';');
            if (statement is Statement.Return or Statement.Break) break;
        }

        LeaveLevel();
        return statements;
    }

    private List<Statement> ParseLoopBody()
    {
        _loopDepth++;
        var body = ParseBlock();
        _loopDepth--;
        return body;
    }

    private Statement ParseStatement()
    {
        var line = _token.Line;
        switch (_token.Kind)
        {
            case TokenKind.If:
                return ParseIf(line);
            case TokenKind.While:
                Advance();
                var condition = ParseExpression();
                Expect(TokenKind.Do);
                return new Statement.While(line, condition, ExpectEnd(TokenKind.While, line, ParseLoopBody()));
            case TokenKind.Do:
                Advance();
                return new Statement.Do(line, ExpectEnd(TokenKind.Do, line, ParseBlock()));
            case TokenKind.For:
                return ParseFor(line);
            case TokenKind.Repeat:
                return ParseRepeat(line);
            case TokenKind.Function:
                return ParseFunctionStatement(line);
            case TokenKind.Local:
                Advance();
                return Accept(TokenKind.Function) ? ParseLocalFunction(line) : ParseLocal(line);
            case TokenKind.Return:
                Advance();
                return new Statement.Return(line, IsAtEndOfBlock || _token.Kind == (TokenKind)';' ? [] : ParseExpressionList());
            case TokenKind.Break:
                Advance();
                return _loopDepth > 0 ? new Statement.Break(line) : throw Error("no loop to break");
            default:
                return ParseCallOrAssignment(line);
        }
    }

    private List<Statement> ExpectEnd(TokenKind opening, int line, List<Statement> body)
    {
        ExpectClosing(TokenKind.EndKeyword, opening, line);
        return body;
    }

    private Statement.If ParseIf(int line)
    {
        var clauses = new List<(Expression, List<Statement>)>();
        do
        {
            Advance();
            var condition = ParseExpression();
            Expect(TokenKind.Then);
            clauses.Add((condition, ParseBlock()));
        }
        while (_token.Kind == TokenKind.ElseIf);

        var elseBody = Accept(TokenKind.Else) ? ParseBlock() : null;
        ExpectClosing(TokenKind.EndKeyword, TokenKind.If, line);
        return new Statement.If(line, clauses, elseBody);
    }

    private Statement.Repeat ParseRepeat(int line)
    {
        Advance();
        var begin = _scope.Count;
        _loopDepth++;
        var body = ParseStatements();
        _loopDepth--;
        ExpectClosing(TokenKind.Until, TokenKind.Repeat, line);
        var condition = ParseExpression();
        CloseScope(begin);
        return new Statement.Repeat(line, body, condition);
    }

    private Statement ParseFor(int line)
    {
        Advance();
        var variables = new List<Variable> { new(ExpectName(), _function) };
        var begin = _scope.Count;
        Statement loop;
        _localCount += 3; // The loop's hidden control variables also occupy registers.
        if (Accept((TokenKind)'='))
        {
            var from = ParseExpression();
            Expect((TokenKind)',');
            var to = ParseExpression();
            var step = Accept((TokenKind)',') ? ParseExpression() : new Expression.Constant(line, 1);
            loop = new Statement.NumericFor(line, variables[0], [from, to, step], ParseForBody(line, variables));
        }
        else if (_token.Kind is (TokenKind)',' or TokenKind.In)
        {
            while (Accept((TokenKind)',')) variables.Add(new Variable(ExpectName(), _function));
            Expect(TokenKind.In);
            var values = ParseExpressionList();
            loop = new Statement.GenericFor(line, variables, values, ParseForBody(line, variables));
        }
        else
        {
            throw Error("'=' or 'in' expected");
        }

        CloseScope(begin);
        _localCount -= 3;
        return loop;
    }

    private List<Statement> ParseForBody(int line, List<Variable> variables)
    {
        Expect(TokenKind.Do);
        foreach (var variable in variables) Declare(variable);
        return ExpectEnd(TokenKind.For, line, ParseLoopBody());
    }

    private Statement.Assign ParseFunctionStatement(int line)
    {
        Advance();
        var first = Resolve(ExpectName(), line);
        var suffixes = new List<Suffix>();
        var isMethod = false;
        while (!isMethod && _token.Kind is (TokenKind)'.' or (TokenKind)':')
        {
            isMethod = _token.Kind == (TokenKind)':';
            Advance();
            suffixes.Add(new Suffix(line, new Expression.Constant(line, ExpectName()), null));
        }

        var target = suffixes.Count == 0 ? first : new Expression.Suffixed(line, first, suffixes);
        return new Statement.Assign(line, [target], [ParseFunctionBody(line, isMethod)]);
    }

    private Statement.LocalFunction ParseLocalFunction(int line)
    {
        var variable = new Variable(ExpectName(), _function);
        Declare(variable);
        return new Statement.LocalFunction(line, variable, ParseFunctionBody(line, isMethod: false).Syntax);
    }

    private Statement.Local ParseLocal(int line)
    {
        var variables = new List<Variable>();
        do variables.Add(new Variable(ExpectName(), _function));
        while (Accept((TokenKind)','));

        var values = Accept((TokenKind)'=') ? ParseExpressionList() : [];
        foreach (var variable in variables) Declare(variable);
        return new Statement.Local(line, variables, values);
    }

    private Statement ParseCallOrAssignment(int line)
    {
        var first = ParseSuffixedExpression();
        if (first.IsCall) return new Statement.Call(line, (Expression.Suffixed)first);
        var targets = new List<Expression>();
        for (var target = first; ; target = ParseSuffixedExpression())
        {
            if (target.IsCall || target is Expression.Parenthesized) throw Error("syntax error");
            targets.Add(target);
            if (!Accept((TokenKind)',')) break;
        }

        Expect((TokenKind)'=');
        return new Statement.Assign(line, targets, ParseExpressionList());
    }
}
