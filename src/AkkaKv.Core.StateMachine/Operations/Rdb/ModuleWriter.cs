namespace AkkaKv.Core.Operations.Rdb;

/// <summary>Writes the tagged fields of a <see cref="DumpType.Module"/> value.</summary>
internal readonly struct ModuleWriter(DumpWriter dump)
{
    /// <summary>The length of the payload so far.</summary>
    public int Length => dump.Length;

    /// <summary>Writes an integer. Redis tags a signed one as unsigned too.</summary>
    public void WriteInteger(long value)
    {
        WriteTag(ModuleField.Unsigned);
        dump.WriteNumber(value);
    }

    public void WriteDouble(double value)
    {
        WriteTag(ModuleField.Double);
        dump.WriteInt64(BitConverter.DoubleToInt64Bits(value));
    }

    public void WriteString(ReadOnlySpan<byte> text)
    {
        WriteTag(ModuleField.String);
        dump.WriteString(text);
    }

    /// <inheritdoc cref="DumpWriter.WriteZeroes"/>
    public Span<byte> WriteZeroes(int length)
    {
        WriteTag(ModuleField.String);
        return dump.WriteZeroes(length);
    }

    /// <inheritdoc cref="DumpWriter.Reserve"/>
    public void Reserve(int bytes) => dump.Reserve(bytes);

    /// <summary>Ends the value.</summary>
    public void End() => WriteTag(ModuleField.End);

    private void WriteTag(ModuleField field) => dump.WriteNumber((long)field);
}
