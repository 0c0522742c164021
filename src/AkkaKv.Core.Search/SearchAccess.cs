using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Search;

/// <summary>Gives the objects of this module, which the state machine holds as abstractions, their own types back.</summary>
internal static class SearchAccess
{
    extension(KeyValueState state)
    {
        public IndexMaintainer Indexes => (IndexMaintainer)state.Derived;
    }

    extension(Databases databases)
    {
        /// <summary>The search indexes of database 0. Those of a staging area are only defined, and never built.</summary>
        public IndexMaintainer Indexes => (IndexMaintainer)databases.Derived;
    }

    extension(ReadSet readSet)
    {
        /// <summary>The index that a search command names.</summary>
        public IndexSnapshot? Index => readSet.Derived as IndexSnapshot;
    }

    extension(in ReadContext read)
    {
        /// <summary>The index that a search command names; null if the command must open it.</summary>
        public IndexSnapshot? Index => read.Derived as IndexSnapshot;

        /// <summary>The answers of all shards to a search command, which it merges instead of reading an index.</summary>
        public PartCollector? Parts => (read.Derived as CollectedParts)?.Parts;

        /// <summary>This server's vector graphs; null to scan all vectors.</summary>
        public GraphCache? Graphs => read.Local?.Graphs;

        public LocalSearch? Local => (LocalSearch?)read.Inputs.Cache;

        public CursorHandover? Handover => (CursorHandover?)read.Inputs.Cursor;
    }

    /// <param name="parts">Must be complete.</param>
    public static ReadSet ToReadSet(this PartCollector parts) => ReadSet.Of(new CollectedParts(parts));

    private sealed record CollectedParts(PartCollector Parts) : IDerivedView
    {
        public void Dispose()
        {
        }
    }
}
