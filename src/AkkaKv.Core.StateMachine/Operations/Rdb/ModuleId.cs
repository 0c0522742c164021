namespace AkkaKv.Core.Operations.Rdb;

/// <summary>The start of a <see cref="DumpType.Module"/> value: nine characters of six bits each, then a version of ten bits.</summary>
internal readonly record struct ModuleId(ulong Bits)
{
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private const int NameLength = 9;
    private const int CharacterBits = 6;
    private const int VersionBits = 10;

    /// <summary>The name of the module's type, as TYPE shows it.</summary>
    public string Name => string.Create(NameLength, Bits >> VersionBits, static (name, bits) =>
    {
        for (var i = NameLength - 1; i >= 0; i--, bits >>= CharacterBits) name[i] = Alphabet[(int)(bits % (ulong)Alphabet.Length)];
    });

    /// <summary>The version of the type's encoding.</summary>
    public int Version => (int)(Bits % (1 << VersionBits));

    public static ModuleId Of(string name, int version)
    {
        Invariant.Holds(name.Length == NameLength && name.All(Alphabet.Contains));
        var bits = 0UL;
        foreach (var character in name) bits = (bits << CharacterBits) | (uint)Alphabet.IndexOf(character, StringComparison.Ordinal);
        return new ModuleId((bits << VersionBits) | (uint)version);
    }

    public bool HasSameName(ModuleId other) => Bits >> VersionBits == other.Bits >> VersionBits;
}

/// <summary>The tag before each field of a <see cref="DumpType.Module"/> value.</summary>
internal enum ModuleField : ulong
{
    End,
    Signed,
    Unsigned,
    Float,
    Double,
    String,
}
