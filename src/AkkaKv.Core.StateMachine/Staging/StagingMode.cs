namespace AkkaKv.Core.Staging;

/// <summary>What the commit of a staging area replaces. The numbers are stored in snapshots.</summary>
internal enum StagingMode : byte
{
    /// <summary>The commit fails if the store holds keys. The staged functions, scripts and indexes are added to the store's.</summary>
    IntoEmpty = 0,

    /// <summary>The commit replaces all keys, functions, scripts and indexes.</summary>
    Replace = 1,

    /// <summary>The commit replaces all keys. The staged functions, scripts and indexes are added to the store's. From level 6.</summary>
    ReplaceKeys = 2,
}
