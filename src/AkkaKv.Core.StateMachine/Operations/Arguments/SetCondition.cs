namespace AkkaKv.Core.Operations;

/// <summary>The condition under which a write takes effect.</summary>
internal enum SetCondition : byte
{
    Always = 0,

    /// <summary>NX: the key does not exist. With several keys, none exists.</summary>
    IfAbsent,

    /// <summary>XX: the key exists. With several keys, all exist.</summary>
    IfPresent,

    /// <summary>IFEQ: the key exists and its value equals the comparand.</summary>
    IfEqual,

    /// <summary>IFNE: the value differs from the comparand. A missing key satisfies this and is created.</summary>
    IfNotEqual,

    /// <summary>IFDEQ: the key exists and the digest of its value equals the comparand.</summary>
    IfDigestEqual,

    /// <summary>IFDNE: the key is missing or the digest of its value differs from the comparand.</summary>
    IfDigestNotEqual,
}
