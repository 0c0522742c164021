namespace AkkaKv.Core;

/// <summary>The part of a share that one of several owners uses, and measures itself. Used by one thread at a time.</summary>
internal sealed class HeapClaim(HeapTable heap, HeapShare share)
{
    public long Bytes
    {
        get;
        set
        {
            if (value != field) heap.Add(share, value - field);
            field = value;
        }
    }
}
