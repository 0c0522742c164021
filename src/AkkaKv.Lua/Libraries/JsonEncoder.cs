namespace AkkaKv.Lua;

/// <summary>Encodes JSON. Enclosing tables are held on an explicit stack, so nesting does not use the thread's stack.</summary>
internal ref struct JsonEncoder(Meter meter, JsonSettings settings)
{
    private const int ContainerBytes = 40;
    private const int ContainerSteps = 14;

    private readonly Stack<Container> _containers = new();
    private ByteBuilder _text = new(meter);
    private int _depthMax;

    /// <summary>A table that is being encoded.</summary>
    /// <param name="Table">The table.</param>
    /// <param name="Length">Its length if it is encoded as an array, or -1 for an object.</param>
    /// <param name="Cursor">The position of its next element.</param>
    private readonly record struct Container(LuaTable Table, int Length, int Cursor);

    public static void Encode(ref LuaCall call)
    {
        if (call.Count != 1) throw call.Wrong(0, "expected 1 argument");
        call.Return(new JsonEncoder(call.Meter, call.Json).Write(call[0]));
    }

    private LuaString Write(LuaValue value)
    {
        do
        {
            if (value.Object is LuaTable table) Begin(table);
            else WriteScalar(value);
        }
        while (TryAdvance(out value));
        return _text.ToLuaString();
    }

    private void Begin(LuaTable table)
    {
        if (_containers.Count >= settings.EncodeDepth)
        {
            throw new LuaException($"Cannot serialise, excessive nesting ({_containers.Count + 1})");
        }

        // The stack takes memory only when it gets deeper.
        if (meter.IsComplete && _containers.Count < _depthMax) meter.Charge(ContainerSteps);
        else meter.ChargeMemory(ContainerBytes);
        _depthMax = Math.Max(_depthMax, _containers.Count + 1);
        var length = ArrayLength(table);
        _containers.Push(new Container(table, length, 0));
        _text.Add(length < 0 ? (byte)'{' : (byte)'[');
    }

    /// <summary>Closes completed tables and finds the next value to encode, writing the comma and key that precede it.</summary>
    private bool TryAdvance(out LuaValue value)
    {
        while (_containers.TryPop(out var container))
        {
            var (table, length, cursor) = container;
            var isFirst = cursor == 0;
            if (length >= 0 && cursor < length)
            {
                value = table.Get(++cursor);
                if (!isFirst) _text.Add((byte)',');
                _containers.Push(container with { Cursor = cursor });
                return true;
            }

            if (length < 0 && table.TryAdvance(ref cursor, out var key, out value))
            {
                if (!isFirst) _text.Add((byte)',');
                WriteKey(key);
                _containers.Push(container with { Cursor = cursor });
                return true;
            }

            _text.Add(length < 0 ? (byte)'}' : (byte)']');
        }

        value = default;
        return false;
    }

    /// <summary>
    /// Returns the length of a table as a JSON array, or -1 if it is an object. An array has only positive integer keys and is not
    /// excessively sparse. An empty table is an object.
    /// </summary>
    private readonly int ArrayLength(LuaTable table)
    {
        var (largest, count) = (0.0, 0);
        for (var cursor = 0; table.TryAdvance(ref cursor, out var key, out _); count++)
        {
            meter.Charge(1);
            if (!key.IsNumber || key.Number < 1 || Math.Floor(key.Number) != key.Number) return -1;
            largest = Math.Max(largest, key.Number);
        }

        if (settings.SparseRatio > 0 && largest > (double)count * settings.SparseRatio && largest > settings.SparseSafe)
            return settings.ConvertsSparse ? -1 : throw Unserialisable(LuaType.Table, "excessively sparse array");
        return largest is > 0 and <= int.MaxValue ? (int)largest : -1;
    }

    private void WriteKey(in LuaValue key)
    {
        if (key.Object is not LuaString text)
        {
            if (!key.IsNumber) throw Unserialisable(key.Type, "table key must be a number or string");
            text = meter.NewString(key.Number);
        }

        WriteString(text.Span);
        _text.Add((byte)':');
    }

    private void WriteScalar(in LuaValue value)
    {
        meter.Charge(1);
        if (value.Object is LuaString text) WriteString(text.Span);
        else if (value.IsNumber) WriteNumber(value.Number);
        else if (value.IsNil || ReferenceEquals(value.Object, JsonLibrary.Null)) _text.Add("null"u8);
        else if (value.Type == LuaType.Boolean) _text.Add(value.IsTrue ? "true"u8 : "false"u8);
        else throw Unserialisable(value.Type, "type not supported");
    }

    private void WriteNumber(double number)
    {
        if (!double.IsFinite(number))
        {
            if (settings.EncodeInvalid == "false") throw Unserialisable(LuaType.Number, "must not be NaN or Inf");
            if (settings.EncodeInvalid == "null") _text.Add("null"u8);
            else _text.Add(double.IsNaN(number) ? "nan"u8 : NumberText.OfNonFinite(number));
            return;
        }

        Span<byte> digits = stackalloc byte[NumberText.LengthMax];
        if (settings.Precision != JsonSettings.Default.Precision) meter.Surcharge(NumberText.Steps);
        var length = settings.Precision == JsonSettings.Default.Precision
            ? meter.FormatNumber(number, digits)
            : NumberText.WriteGeneral(number, settings.Precision, keepTrailingZeros: false, digits);
        _text.Add(digits[..length]);
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        _text.Add((byte)'"');
        foreach (var character in text)
        {
            if (character is >= 32 and not ((byte)'"' or (byte)'\\' or (byte)'/' or 127)) _text.Add(character);
            else WriteEscaped(character);
        }

        meter.Charge(text.Length / 4);
        _text.Add((byte)'"');
    }

    private void WriteEscaped(byte character)
    {
        _text.Add((byte)'\\');
        var index = "\"\\/\b\f\n\r\t"u8.IndexOf(character);
        if (index >= 0)
        {
            _text.Add("\"\\/bfnrt"u8[index]);
            return;
        }

        _text.Add("u00"u8);
        _text.Add("0123456789abcdef"u8[character >> 4]);
        _text.Add("0123456789abcdef"u8[character & 15]);
    }

    private static LuaException Unserialisable(LuaType type, string reason) => new($"Cannot serialise {LuaValue.NameOf(type)}: {reason}");
}
