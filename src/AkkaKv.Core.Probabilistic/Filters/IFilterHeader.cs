namespace AkkaKv.Core.Probabilistic.Filters;

/// <summary>The header of a filter. It is stored as SCANDUMP returns it.</summary>
internal interface IFilterHeader
{
    /// <summary>The number of sub-filters.</summary>
    int Filters { get; }

    /// <summary>The total size of the sub-filters.</summary>
    long Bytes { get; }

    /// <summary>Returns the array of the sub-filter with an index.</summary>
    Region RegionOf(int filter);

    byte[] Encode();

    /// <summary>Finds the sub-filter at an offset below <see cref="Bytes"/>, and makes the offset relative to it.</summary>
    Region Locate(ref long offset)
    {
        var filter = 0;
        while (offset >= RegionOf(filter).Length) offset -= RegionOf(filter++).Length;
        return RegionOf(filter);
    }
}
