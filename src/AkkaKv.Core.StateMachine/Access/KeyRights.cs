namespace AkkaKv.Core.Access;

/// <summary>The access to a key that a command needs or that a user is granted.</summary>
[Flags]
public enum KeyRights : byte
{
    /// <summary>Access to metadata only: the existence, type and size of the key.</summary>
    None = 0,
    Read = 1,
    Write = 2,
    Both = Read | Write,
}

/// <summary>Describes which keys a command writes and which it reads.</summary>
internal enum KeyRoles : byte
{
    /// <summary>
    /// All keys need the same access. If there is a separate destination key, it is written and the others are only read.
    /// </summary>
    Uniform,

    /// <summary>The first key is computed from the others.</summary>
    IntoFirst,

    /// <summary>The first key is copied to the last.</summary>
    IntoLast,

    /// <summary>The first key, or a part of it, is moved to the last.</summary>
    MovesToLast,
}
