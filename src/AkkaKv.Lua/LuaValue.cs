using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;

namespace AkkaKv.Lua;

/// <summary>The types of Lua values. Their order has no meaning.</summary>
public enum LuaType
{
    Nil,
    Boolean,
    Number,
    String,
    Table,
    Function,
    Coroutine,
    Userdata,
}

/// <summary>
/// A Lua value in 16 bytes: an object, which is either the value or a type tag, and a number. The default is nil. All numbers share one
/// tag, so a single reference comparison identifies them, and a register that stays a number is written without a GC write barrier.
/// </summary>
[SuppressMessage("Performance", "CA1815", Justification = "Values are compared as Lua does, by RawEquals.")]
public struct LuaValue
{
    internal static readonly object NumberTag = new();
    internal static readonly object TrueTag = new();
    internal static readonly object FalseTag = new();

    internal object? Object;
    internal double Number;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public LuaValue(double number)
    {
        Object = NumberTag;
        Number = number;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public LuaValue(bool boolean)
    {
        Object = boolean ? TrueTag : FalseTag;
        Number = 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal LuaValue(object? value)
    {
        Object = value;
        Number = 0;
    }

    public static LuaValue Nil => default;

    public readonly bool IsNil => Object is null;

    public readonly bool IsNumber => ReferenceEquals(Object, NumberTag);

    /// <summary>Whether the value counts as true in a condition: everything but nil and false does.</summary>
    public readonly bool IsTrue => Object is not null && !ReferenceEquals(Object, FalseTag);

    public readonly LuaType Type => Object switch
    {
        null => LuaType.Nil,
        LuaString => LuaType.String,
        LuaTable => LuaType.Table,
        LuaFunction => LuaType.Function,
        LuaCoroutine => LuaType.Coroutine,
        LuaUserdata => LuaType.Userdata,
        _ => ReferenceEquals(Object, NumberTag) ? LuaType.Number : LuaType.Boolean,
    };

    public static implicit operator LuaValue(double number) => new(number);

    public static implicit operator LuaValue(bool boolean) => new(boolean);

    public static implicit operator LuaValue(LuaString? value) => new((object?)value);

    public static implicit operator LuaValue(LuaObject? value) => new((object?)value);

    /// <summary>Converts a string to a Lua string, encoded as UTF-8.</summary>
    public static implicit operator LuaValue(string text) => new((object)new LuaString(Encoding.UTF8.GetBytes(text)));

    /// <summary>Gets the value if it is a number. Strings are not converted.</summary>
    public readonly bool TryGetNumber(out double number)
    {
        number = Number;
        return IsNumber;
    }

    /// <summary>Gets the value if it is a string. Numbers are not converted.</summary>
    public readonly bool TryGetString([NotNullWhen(true)] out LuaString? value) => (value = Object as LuaString) is not null;

    public readonly bool TryGetTable([NotNullWhen(true)] out LuaTable? table) => (table = Object as LuaTable) is not null;

    /// <summary>Compares without metamethods: numbers by value, strings by content, and everything else by identity.</summary>
    public readonly bool RawEquals(in LuaValue other)
    {
        if (ReferenceEquals(Object, other.Object)) return !IsNumber || Number == other.Number;
        return Object is LuaString left && other.Object is LuaString right && left.Equals(right);
    }

    /// <summary>Describes the value for debugging: nil, 7, "text", table.</summary>
    public override readonly string ToString() => Object switch
    {
        LuaString text => $"\"{text}\"",
        null or LuaObject => TypeName,
        _ when IsNumber => Encoding.ASCII.GetString(NumberText.Of(Number)),
        _ => IsTrue ? "true" : "false",
    };

    internal readonly string TypeName => NameOf(Type);

    internal static string NameOf(LuaType type) => type switch
    {
        LuaType.Nil => "nil",
        LuaType.Boolean => "boolean",
        LuaType.Number => "number",
        LuaType.String => "string",
        LuaType.Table => "table",
        LuaType.Function => "function",
        LuaType.Coroutine => "thread",
        LuaType.Userdata => "userdata",
        _ => throw new ArgumentOutOfRangeException(nameof(type)),
    };

    /// <summary>Sets the value to a number, avoiding the GC write barrier if it already was one.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void SetNumber(double number)
    {
        if (!ReferenceEquals(Object, NumberTag)) Object = NumberTag;
        Number = number;
    }
}
