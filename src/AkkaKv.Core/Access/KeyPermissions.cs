namespace AkkaKv.Core.Access;

/// <summary>What a command does with a key, or a user may do.</summary>
[Flags]
public enum KeyPermissions : byte
{
    /// <summary>It learns no more than whether the key exists, of what type it is and how much it holds.</summary>
    None = 0,
    Read = 1,
    Write = 2,
    Both = Read | Write,
}

/// <summary>Which of its keys a command writes, where that is not the same for all.</summary>
public enum KeyRoles : byte
{
    /// <summary>The same for all; a target that does not stand with them is written, and they are only read then.</summary>
    Uniform,

    /// <summary>It makes the first one of the others.</summary>
    IntoFirst,

    /// <summary>It copies the first one to the last.</summary>
    IntoLast,

    /// <summary>It moves the first one, or a part of it, to the last.</summary>
    MovesToLast,
}
