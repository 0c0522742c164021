namespace AkkaKv.Lua;

/// <summary>
/// The operations of the virtual machine. R[x] is a register and K[x] a constant. RK[x] is a register if x is below
/// <see cref="Instruction.FirstConstant"/>, and otherwise a constant. pc is the index of the next instruction.
/// </summary>
internal enum Opcode : byte
{
    Move, // R[A] = R[B]
    LoadConstant, // R[A] = K[C]
    LoadNil, // R[A] to R[A + B] = nil
    LoadBoolean, // R[A] = B != 0; pc += C
    NewCell, // R[A] = a new cell that holds R[A]
    GetCell, // R[A] = the value in cell R[B]
    SetCell, // the value in cell R[A] = RK[C]
    GetUpvalue, // R[A] = upvalue B
    SetUpvalue, // upvalue B = RK[C]
    GetGlobal, // R[A] = globals[K[C]]
    SetGlobal, // globals[K[C]] = RK[B]
    GetTable, // R[A] = R[B][RK[C]]
    GetField, // R[A] = R[B][K[C]], where K[C] is a string
    SetTable, // R[A][RK[B]] = RK[C]
    Self, // R[A + 1] = R[B]; R[A] = R[B][K[C]]
    NewTable, // R[A] = {}, with capacity for B hash entries and C array elements
    SetList, // R[A][C + i] = R[A + i] for i = 1 to B, or up to the stack top if B is 0
    Add, // R[A] = RK[B] + RK[C]; likewise up to Power
    Subtract,
    Multiply,
    Divide,
    Modulo,
    Power,
    Negate, // R[A] = -R[B]
    Not, // R[A] = not R[B]
    Length, // R[A] = #R[B]
    Concat, // R[A] = the concatenation of R[B] to R[C]
    Jump, // pc += C
    Equal, // if (RK[B] == RK[C]) != (A != 0) then pc++, which skips a jump
    Less, // as Equal, with <
    LessOrEqual, // as Equal, with <=
    Test, // if (R[B] is true) != (A != 0) then pc++, which skips a jump
    Call, // R[A], ... = R[A](R[A + 1], ... R[A + B - 1]), up to the stack top if B is 0; C - 1 results, or all if C is 0
    TailCall, // return R[A](...)
    Return, // return R[A], ... R[A + B - 2], or up to the stack top if B is 0
    ForPrepare, // checks that R[A] to R[A + 2] are numbers; R[A] -= R[A + 2]; pc += C
    ForLoop, // R[A] += R[A + 2]; if it is not past R[A + 1] then R[A + 3] = R[A], pc += C
    ForCall, // R[A + 3], ... R[A + 2 + C] = R[A](R[A + 1], R[A + 2])
    ForTest, // if R[A + 3] is not nil then R[A + 2] = R[A + 3], pc += C
    Closure, // R[A] = a closure of prototype C
    Vararg, // R[A], ... R[A + B - 2] = the extra arguments, or all of them if B is 0
}

/// <summary>One instruction. It takes eight bytes so that its operands need no unpacking.</summary>
internal struct Instruction(Opcode code, int a, int b, int c)
{
    /// <summary>RK operands from this value upwards denote constants.</summary>
    public const int FirstConstant = 256;

    public readonly Opcode Code = code;
    public byte A = (byte)a;
    public readonly ushort B = (ushort)b;
    public int C = c;
}
