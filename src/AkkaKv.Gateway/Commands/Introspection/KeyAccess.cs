namespace AkkaKv.Gateway.Commands.Introspection;

/// <summary>How a request uses a key: the flags of key specifications and of COMMAND GETKEYSANDFLAGS, in their order.</summary>
[Flags]
internal enum KeyAccess
{
    None = 0,

    /// <summary>RO: the key is not changed.</summary>
    ReadOnly = 1 << 0,

    /// <summary>RW: the new value depends on the old one.</summary>
    ReadWrite = 1 << 1,

    /// <summary>OW: the value is written without regard to the old one.</summary>
    Overwrite = 1 << 2,

    /// <summary>RM: the key is removed.</summary>
    Remove = 1 << 3,

    /// <summary>The request reveals or uses the key's contents, so it needs read permission.</summary>
    Access = 1 << 4,

    /// <summary>Existing data may be replaced.</summary>
    Update = 1 << 5,

    /// <summary>Data is only added.</summary>
    Insert = 1 << 6,

    /// <summary>Data is deleted.</summary>
    Delete = 1 << 7,

    /// <summary>The argument is a shard channel, which is routed like a key.</summary>
    NotKey = 1 << 8,

    /// <summary>The flags of a key specification cover all options; those of a request may be fewer.</summary>
    VariableFlags = 1 << 9,
}
