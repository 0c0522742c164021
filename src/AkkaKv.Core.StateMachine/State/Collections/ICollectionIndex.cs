namespace AkkaKv.Core.State.Collections;

/// <summary>Data that an item stores in addition to the elements of its collection. It is immutable.</summary>
internal interface ICollectionIndex
{
    /// <summary>The part of the index that a snapshot must store; empty if the index can be rebuilt from the elements.</summary>
    Tree AuxiliaryElements { get; }

    /// <summary>The most bytes that <see cref="AuxiliaryElements"/> has, without building that tree.</summary>
    long AuxiliaryBytes => AuxiliaryElements.Bytes;

    /// <summary>The heap bytes of the index. The estimate is the same on all replicas.</summary>
    long MemoryBytes { get; }

    /// <summary>The part of <see cref="MemoryBytes"/> that is counted in advance, and not allocated.</summary>
    long ReservedBytes => 0;
}
