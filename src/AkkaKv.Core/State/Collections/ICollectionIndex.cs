namespace AkkaKv.Core.State.Collections;

/// <summary>What an item keeps beside the elements of its collection. It never changes, either.</summary>
internal interface ICollectionIndex
{
    /// <summary>What of it a snapshot has to carry, in an order; empty when it follows from the elements of the collection.</summary>
    Tree AuxiliaryElements { get; }

    /// <summary>Bytes that it takes on the heap: the same on all replicas.</summary>
    long MemoryBytes { get; }
}
