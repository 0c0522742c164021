using System.Runtime.CompilerServices;
using AkkaKv.Core;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Search;
using AkkaKv.Core.State;

namespace AkkaKv.Simulation.Mutants;

/// <summary>Maintains the search indexes of a replica with one part of rule R34 broken.</summary>
internal abstract class MutantIndexes(KeyValueState state) : IndexMaintainer(state.Context.Databases, new KeyHash(state.Cluster))
{
    private readonly UndoLog _undoLog = state.Context.Databases.UndoLog;

    /// <summary>Replaces the maintainer of a state that has no index yet, so that the replacement itself breaks nothing.</summary>
    public static void Install(KeyValueState state, Func<KeyValueState, MutantIndexes> create)
    {
        if (state.Derived is not MutantIndexes && state.TableOf(0)!.Observer is null) DerivedOf(state.Context.Databases) = create(state);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<Derived>k__BackingField")]
    private static extern ref DerivedState DerivedOf(Databases databases);

    internal sealed class MissesRollbacks(KeyValueState state) : MutantIndexes(state)
    {
        public override void OnChanging(LiveIndex index, Item? old, Item? item)
        {
            var isRollingBack = DepthOf(_undoLog) > 0 && !_undoLog.IsRecording;
            if (!isRollingBack) base.OnChanging(index, old, item);
        }

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_depth")]
        private static extern ref int DepthOf(UndoLog log);
    }

    /// <param name="onlyAtLongDocument">True to ignore a backlog only while a document waits to be read on another thread.</param>
    internal sealed class PublishesEarly(KeyValueState state, bool onlyAtLongDocument) : MutantIndexes(state)
    {
        public override void EndEntry(bool mayBuild)
        {
            base.EndEntry(mayBuild);
            PublishAll();
        }

        public override bool Step(bool mayBuild, bool isOffThread = false)
        {
            var hasWorked = base.Step(mayBuild, isOffThread);
            PublishAll();
            return hasWorked;
        }

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_published")]
        private static extern ref IndexVersion? PublishedOf(LiveIndex index);

        private void PublishAll()
        {
            if (onlyAtLongDocument && !Reading.IsBlocking) return;
            foreach (var (_, index, _) in Catalog.All)
                if (index.IsBuilt) PublishedOf(index) ??= new IndexVersion(index.Content.Clone(), index.Table);
        }
    }

    /// <summary>Gives each document of a saved index the fingerprint that its key has now.</summary>
    internal sealed class MatchesByKey(KeyValueState state) : MutantIndexes(state)
    {
        public override bool Step(bool mayBuild, bool isOffThread = false)
        {
            foreach (var (_, index, _) in Catalog.All)
                if ((index.Load?.Result ?? index.Building?.Loaded) is { } loaded) Forge(index, loaded);
            return base.Step(mayBuild, isOffThread);
        }

        private static void Forge(LiveIndex index, LoadedIndex loaded)
        {
            var hasher = new DocumentHasher(index.Comparer.Hash, index.ReplacedAt);
            for (var saved = loaded.Fingerprints.First; saved.IsFound; saved.MoveNext())
            {
                if (!loaded.Content.Documents.TryGet(saved.Key[sizeof(uint)..], out var record)) continue;
                var key = new DocumentRecord(record).Key;
                if (index.Table.Find(key, index.Table.Hash(key), ItemAccess.Copy) is not CollectionItem current) continue;
                loaded.Fingerprints = loaded.Fingerprints.Put(saved.Key, BitConverter.GetBytes(hasher.FingerprintOf(current) ?? 0), null);
            }
        }
    }

    internal sealed class UsesOwnLimit(KeyValueState state) : MutantIndexes(state)
    {
        public override bool TryComplete(LiveIndex index, long bytesMax, bool countsAll) =>
            base.TryComplete(index, MemoryLimits.All, countsAll);
    }

    internal sealed class UsesOwnDocumentMemory(KeyValueState state) : MutantIndexes(state)
    {
        public override void SetDocumentMemory(int bytes) => base.SetDocumentMemory(DocumentMemory.BytesMax);
    }

    internal sealed class ChargesOwnBacklog(KeyValueState state) : MutantIndexes(state)
    {
        public override void BeginEntry(Entry entry, Features features, bool isOffThread)
        {
            base.BeginEntry(entry, features, isOffThread);
            HasChargedDebt(Charges) = !HasBacklog;
        }

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_hasChargedDebt")]
        private static extern ref bool HasChargedDebt(IndexCharges charges);
    }

    internal sealed class SkipsPurge(KeyValueState state) : MutantIndexes(state)
    {
        protected override bool IsReadyForLog(LiveIndex index) => !index.MustBuild;
    }
}
