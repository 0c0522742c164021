namespace AkkaKv.Lua;

internal ref partial struct Parser
{
    private List<Expression> ParseExpressionList()
    {
        var expressions = new List<Expression> { ParseExpression() };
        while (Accept((TokenKind)',')) expressions.Add(ParseExpression());
        return expressions;
    }

    /// <summary>Parses a subexpression whose binary operators have a left priority above <paramref name="priority"/>.</summary>
    private Expression ParseExpression(int priority = 0)
    {
        EnterLevel();
        var left = ParseUnary();
        while (Operators.TryGet(_token.Kind, out var op) && op.Priority().Left > priority)
        {
            var line = _token.Line;
            left = op switch
            {
                Operator.Concat => new Expression.Concat(line, ParseOperands(left, TokenKind.Concat, op.Priority().Left)),
                Operator.And => new Expression.Logical(line, true, ParseOperands(left, TokenKind.And, op.Priority().Right)),
                Operator.Or => new Expression.Logical(line, false, ParseOperands(left, TokenKind.Or, op.Priority().Right)),
                _ => new Expression.Chain(line, left, ParseLinks(op)),
            };
        }

        LeaveLevel();
        return left;
    }

    /// <summary>Parses all operands that are joined by the same operator.</summary>
    private List<Expression> ParseOperands(Expression first, TokenKind separator, int priority)
    {
        var expressions = new List<Expression> { first };
        while (Accept(separator)) expressions.Add(ParseExpression(priority));
        return expressions;
    }

    /// <summary>Parses left-associative operators of equal priority.</summary>
    private List<Link> ParseLinks(Operator op)
    {
        var links = new List<Link>();
        var priority = op.Priority();
        do
        {
            var line = _token.Line;
            Advance();
            links.Add(new Link(line, op, ParseExpression(priority.Right)));
        }
        while (Operators.TryGet(_token.Kind, out op) && op.Priority() == priority);
        return links;
    }

    private Expression ParseUnary()
    {
        var line = _token.Line;
        Opcode? code = _token.Kind switch
        {
            TokenKind.Not => Opcode.Not,
            (TokenKind)'-' => Opcode.Negate,
            (TokenKind)'#' => Opcode.Length,
            _ => null,
        };
        if (code is null) return ParseSimpleExpression(line);
        Advance();
        var operand = ParseExpression(Operators.UnaryPriority);
        return code == Opcode.Negate && operand is Expression.Constant { Value: { IsNumber: true, Number: not 0 } } number
            ? new Expression.Constant(line, -number.Value.Number)
            : new Expression.Unary(line, code.Value, operand);
    }

    private Expression ParseSimpleExpression(int line)
    {
        switch (_token.Kind)
        {
            case TokenKind.Number:
                return ConsumeConstant(line, _token.Value);
            case TokenKind.String:
                return ConsumeConstant(line, Intern(_token.Text));
            case TokenKind.Nil:
                return ConsumeConstant(line, default);
            case TokenKind.True:
                return ConsumeConstant(line, true);
            case TokenKind.False:
                return ConsumeConstant(line, false);
            case TokenKind.Dots:
                if (!_function.IsVararg) throw Error("cannot use '...' outside a vararg function");
                _function.UsesVararg = true;
                Advance();
                return new Expression.Vararg(line);
            case (TokenKind)'{':
                return ParseTableConstructor(line);
            case TokenKind.Function:
                Advance();
                return ParseFunctionBody(line, isMethod: false);
            default:
                return ParseSuffixedExpression();
        }
    }

    private Expression.Constant ConsumeConstant(int line, LuaValue value)
    {
        Advance();
        return new Expression.Constant(line, value);
    }

    /// <summary>Parses a variable or a parenthesized expression, followed by any field accesses and calls.</summary>
    private Expression ParseSuffixedExpression()
    {
        var line = _token.Line;
        Expression first;
        if (_token.Kind == TokenKind.Name)
        {
            first = Resolve(ExpectName(), line);
        }
        else
        {
            if (!Accept((TokenKind)'(')) throw Error("unexpected symbol");
            first = new Expression.Parenthesized(line, ParseExpression());
            ExpectClosing((TokenKind)')', (TokenKind)'(', line);
        }

        var suffixes = new List<Suffix>();
        while (TryParseSuffix(out var suffix)) suffixes.Add(suffix!);
        return suffixes.Count == 0 ? first : new Expression.Suffixed(line, first, suffixes);
    }

    private bool TryParseSuffix(out Suffix? suffix)
    {
        var line = _token.Line;
        Expression? key = null;
        suffix = null;
        switch (_token.Kind)
        {
            case (TokenKind)'.':
                Advance();
                suffix = new Suffix(line, new Expression.Constant(line, ExpectName()), null);
                return true;
            case (TokenKind)'[':
                suffix = new Suffix(line, ParseBracketedKey(), null);
                return true;
            case (TokenKind)':':
                Advance();
                key = new Expression.Constant(line, ExpectName());
                break;
            case (TokenKind)'(' or (TokenKind)'{' or TokenKind.String:
                break;
            default:
                return false;
        }

        suffix = new Suffix(line, key, ParseArguments());
        return true;
    }

    private Expression ParseBracketedKey()
    {
        Advance();
        var key = ParseExpression();
        Expect((TokenKind)']');
        return key;
    }

    private List<Expression> ParseArguments()
    {
        var line = _token.Line;
        switch (_token.Kind)
        {
            case TokenKind.String:
                return [ConsumeConstant(line, Intern(_token.Text))];
            case (TokenKind)'{':
                return [ParseTableConstructor(line)];
            case (TokenKind)'(':
                if (line != _lastLine) throw Error("ambiguous syntax (function call x new statement)");
                Advance();
                var arguments = _token.Kind == (TokenKind)')' ? [] : ParseExpressionList();
                ExpectClosing((TokenKind)')', (TokenKind)'(', line);
                return arguments;
            default:
                throw Error("function arguments expected");
        }
    }

    private Expression.Table ParseTableConstructor(int line)
    {
        var items = new List<(Expression?, Expression)>();
        Expect((TokenKind)'{');
        while (_token.Kind != (TokenKind)'}')
        {
            Expression? key = null;
            if (_token.Kind == (TokenKind)'[')
            {
                key = ParseBracketedKey();
                Expect((TokenKind)'=');
            }
            else if (_token.Kind == TokenKind.Name && _lookahead.Kind == (TokenKind)'=')
            {
                key = new Expression.Constant(line, ExpectName());
                Advance();
            }

            items.Add((key, ParseExpression()));
            if (!Accept((TokenKind)',') && !Accept((TokenKind)';')) break;
        }

        ExpectClosing((TokenKind)'}', (TokenKind)'{', line);
        return new Expression.Table(line, items);
    }
}
