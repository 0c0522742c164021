namespace AkkaKv.Core;

/// <summary>Whether a replica's storage may vote (rule R12).</summary>
public enum StoreMode : byte
{
    /// <summary>
    /// The storage is uninitialized, because it is new or was lost. It cannot promise, acknowledge, hold a lease or lead until it is
    /// seeded.
    /// </summary>
    Blank = 1,

    /// <summary>The promises and entries of the storage count towards majorities.</summary>
    Voter,
}
