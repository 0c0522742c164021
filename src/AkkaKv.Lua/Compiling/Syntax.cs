namespace AkkaKv.Lua;

/// <summary>
/// An expression in the syntax tree. Constructs that can repeat without brackets (operator chains, field accesses, calls, <c>elseif</c>)
/// are stored as lists instead of nested nodes. The depth of the tree is therefore bounded by <see cref="Parser.DepthMax"/>, and it is safe
/// to traverse recursively.
/// </summary>
internal abstract record Expression(int Line)
{
    /// <summary>nil, true, false, a number or a string.</summary>
    public sealed record Constant(int Line, LuaValue Value) : Expression(Line);

    /// <summary>The vararg expression <c>...</c>.</summary>
    public sealed record Vararg(int Line) : Expression(Line);

    public sealed record Function(int Line, FunctionSyntax Syntax) : Expression(Line);

    /// <summary>A local variable of the same function.</summary>
    public sealed record Local(int Line, Variable Variable) : Expression(Line);

    /// <summary>A local variable of an enclosing function.</summary>
    public sealed record Upvalue(int Line, int Index, LuaString Name) : Expression(Line);

    public sealed record Global(int Line, LuaString Name) : Expression(Line);

    /// <summary>A parenthesized expression, which yields exactly one value.</summary>
    public sealed record Parenthesized(int Line, Expression Inner) : Expression(Line);

    /// <summary>A primary expression followed by field accesses and calls, each applied to the previous result.</summary>
    public sealed record Suffixed(int Line, Expression Primary, List<Suffix> Suffixes) : Expression(Line);

    public sealed record Table(int Line, List<(Expression? Key, Expression Value)> Items) : Expression(Line);

    /// <summary>A sequence of left-associative binary operations.</summary>
    public sealed record Chain(int Line, Expression First, List<Link> Links) : Expression(Line);

    public sealed record Concat(int Line, List<Expression> Parts) : Expression(Line);

    /// <summary>A sequence of operands joined by <c>and</c> or by <c>or</c>.</summary>
    public sealed record Logical(int Line, bool IsAnd, List<Expression> Parts) : Expression(Line);

    public sealed record Unary(int Line, Opcode Code, Expression Operand) : Expression(Line);

    public bool IsCall => this is Suffixed { Suffixes: [.., { Arguments: not null }] };

    /// <summary>Whether the expression can yield any number of values.</summary>
    public bool HasMultipleResults => this is Vararg || IsCall;
}

/// <summary>A field access (a key), a call (arguments) or a method call (both).</summary>
internal sealed record Suffix(int Line, Expression? Key, List<Expression>? Arguments);

/// <summary>A binary operator and its right operand.</summary>
internal sealed record Link(int Line, Operator Operator, Expression Right);

internal abstract record Statement(int Line)
{
    public sealed record Local(int Line, List<Variable> Variables, List<Expression> Values) : Statement(Line);

    public sealed record LocalFunction(int Line, Variable Variable, FunctionSyntax Function) : Statement(Line);

    public sealed record Assign(int Line, List<Expression> Targets, List<Expression> Values) : Statement(Line);

    public sealed record Call(int Line, Expression.Suffixed Expression) : Statement(Line);

    public sealed record Do(int Line, List<Statement> Body) : Statement(Line);

    public sealed record While(int Line, Expression Condition, List<Statement> Body) : Statement(Line);

    public sealed record Repeat(int Line, List<Statement> Body, Expression Condition) : Statement(Line);

    public sealed record If(int Line, List<(Expression Condition, List<Statement> Body)> Clauses, List<Statement>? Else) : Statement(Line);

    public sealed record NumericFor(int Line, Variable Variable, Expression[] Range, List<Statement> Body) : Statement(Line);

    public sealed record GenericFor(int Line, List<Variable> Variables, List<Expression> Values, List<Statement> Body) : Statement(Line);

    public sealed record Return(int Line, List<Expression> Values) : Statement(Line);

    public sealed record Break(int Line) : Statement(Line);
}

/// <summary>A local variable.</summary>
internal sealed class Variable(LuaString name, FunctionSyntax function)
{
    public LuaString Name { get; } = name;

    public FunctionSyntax Function { get; } = function;

    /// <summary>Whether a nested function uses the variable, which then lives in a cell.</summary>
    public bool IsCaptured { get; set; }

    public bool IsUsed { get; set; }

    /// <summary>The variable of the same name that this one shadows.</summary>
    public Variable? Shadowed { get; set; }

    public int Register { get; set; }

    /// <summary>While it is parsed, the innermost function that has the variable: as its own, or else as an upvalue.</summary>
    public (FunctionSyntax Function, int UpvalueIndex) Holder { get; set; } = (function, -1);
}

/// <summary>The syntax tree of a function.</summary>
internal sealed class FunctionSyntax(FunctionSyntax? outer, int line)
{
    public FunctionSyntax? Outer { get; } = outer;

    public int Line { get; } = line;

    public int LastLine { get; set; }

    public List<Variable> Parameters { get; } = [];

    public bool IsVararg { get; set; }

    /// <summary>
    /// The implicit local variable <c>arg</c> of a vararg function. It holds the extra arguments if the function never uses <c>...</c>.
    /// </summary>
    public Variable? ArgumentTable { get; set; }

    public bool UsesVararg { get; set; }

    public List<Statement> Body { get; set; } = [];

    /// <summary>
    /// While the function is parsed, the variables of enclosing functions that it or its nested functions use, each with its index among
    /// the upvalues of <see cref="Outer"/>, or -1 for a local variable of that.
    /// </summary>
    public List<(Variable Variable, int OuterIndex)>? Captures { get; set; }

    /// <summary>
    /// The upvalues once the function has been parsed. They are compact, because one name in the source adds one to every enclosing
    /// function. Those of <see cref="CapturedLocals"/> lack their registers until the function is built.
    /// </summary>
    public UpvalueDescriptor[] Upvalues { get; set; } = [];

    /// <summary>The local variables of <see cref="Outer"/> that are upvalues, in their order.</summary>
    public List<Variable> CapturedLocals { get; } = [];
}
