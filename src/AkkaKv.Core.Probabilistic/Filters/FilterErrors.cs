namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>Error texts that Bloom and cuckoo filters share. All but the last are Redis's.</summary>
internal static class FilterErrors
{
    public const string NotFound = "ERR not found";
    public const string Exists = "ERR item exists";
    public const string BadCapacity = "Bad capacity";
    public const string UnknownArgument = "Unknown argument received";
    public const string TooLarge = "ERR Insufficient memory to create filter: the limits are 4 GiB and 1024 sub-filters per key";
}
