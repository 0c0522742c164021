using AkkaKv.Core;
using AkkaKv.Core.Replication;
using AkkaKv.Core.State;
using AkkaKv.Storage;
using AkkaKv.Storage.FileSystem;

namespace AkkaKv.Hosting;

/// <summary>
/// Decides with which roster a server starts. Once the cluster's servers have changed, that is the one in its data directory, and
/// <c>akkakv.servers</c> is ignored. The identity file is authoritative for the server's ordinal, unless the storage is empty.
/// </summary>
internal static class StartingRoster
{
    private const int BytesPerRead = 4 * 1024 * 1024;

    /// <summary>Returns the options with the roster of their data directory, if it has one.</summary>
    /// <exception cref="ConfigurationProblemException">The server is unknown or was removed, or the directory is another's.</exception>
    public static KeyValueStoreOptions Apply(KeyValueStoreOptions options)
    {
        options = options with { StoredRoster = null, UnusablePorts = options.UnusablePorts.Clear() };
        return Read(options) is var (roster, ordinal)
            ? OwnPortProbe.Apply(Apply(options, roster, ordinal))
            : options with { ServerId = options.Self.Id };
    }

    /// <summary>Returns the options with a roster.</summary>
    /// <param name="options">The options of one server.</param>
    /// <param name="roster">A committed roster.</param>
    /// <param name="ordinal">The ordinal of the server's storage; null if there is no storage yet.</param>
    /// <exception cref="ConfigurationProblemException">The server cannot start with that roster.</exception>
    public static KeyValueStoreOptions Apply(KeyValueStoreOptions options, Roster roster, ReplicaId? ordinal) =>
        FindProblem(roster, ordinal, options) is { } problem
            ? throw new ConfigurationProblemException(problem)
            : options with { StoredRoster = roster, IsJoining = IsJoining(roster, options.ServerId, hasStorage: ordinal is not null) };

    /// <summary>Returns false if a directory is known to have no roster, without reading any file.</summary>
    public static bool MayExistIn(string directory) =>
        RosterFile.ExistsIn(directory) || File.Exists(Path.Combine(directory, FileNames.Identity));

    /// <summary>Returns whether a directory shows that its server was removed from the cluster.</summary>
    public static bool WasRemoved(int id, string directory) =>
        RosterFile.ExistsIn(directory) && RosterFile.Read(LocalFiles.In(directory)) is { } roster
        && FindRemaining(roster, id) is null;

    /// <summary>
    /// Returns the identity of a directory's storage; null if there is none. Recovery reports a damaged identity file, or discards it.
    /// </summary>
    public static StorageIdentity? ReadIdentity(IFileSystem files)
    {
        try
        {
            return files.List().Contains(FileNames.Identity) ? StorageIdentity.Read(files) : null;
        }
        catch (DamagedDataException)
        {
            return null;
        }
    }

    /// <summary>
    /// Gives empty storage the ordinal with which its server starts now. Recovery reports other storage of another ordinal.
    /// </summary>
    public static void AssignEmptyStorage(IFileSystem files, ReplicaId ordinal)
    {
        try
        {
            if (ReadIdentity(files) is { } identity) EmptyStorage.Assign(files, identity, ordinal);
        }
        catch (Exception e) when (e is StorageRefusedException or StorageFailureException)
        {
            // Recovery reports this as well.
        }
    }

    private static RosterMember? FindRemaining(Roster roster, int id) =>
        roster.Members.FirstOrDefault(member => member.Id == id && !roster.Excludes(member));

    /// <summary>A read replica is never a learner, so only its empty directory shows that it is new.</summary>
    private static bool IsJoining(Roster roster, int id, bool hasStorage) => FindRemaining(roster, id) is { } member
        && roster.RoleOf(member.Ordinal) is var role && (role == RosterRole.Learner || (role == RosterRole.ReadReplica && !hasStorage));

    private static string? FindProblem(Roster roster, ReplicaId? ordinal, KeyValueStoreOptions options)
    {
        var (id, directory) = (options.ServerId, options.DataDirectory);
        var member = FindRemaining(roster, id);
        if (member is not null && (ordinal ?? member.Ordinal) == member.Ordinal)
        {
            return RosterAddress.Parse(id, member.Address, out var problem) is null
                ? $"The cluster has an invalid address for server {id} ({problem}). Change it, then start this server with --join"
                : null;
        }

        if (ordinal is null)
        {
            return $"Server {id} {(roster.HasRemoved(id) ? "was removed from" : "is not a member of")} the cluster that {directory} "
                + "knows, and has no data there. Add it with `akkakv member add`, and start it with --join";
        }

        return roster.IdOf(ordinal.Value) is > 0 and var owner && owner != id
            ? $"The data in {directory} belongs to server {owner}, not to server {id}"
            : $"Server {id} was removed from the cluster, so the data in {directory} cannot be used any more. To bring the server back, "
                + "add it again, and start it with --join and an empty data directory";
    }

    private static (Roster Roster, ReplicaId? Ordinal)? Read(KeyValueStoreOptions options)
    {
        if (!Directory.Exists(options.DataDirectory)) return null;
        try
        {
            var files = LocalFiles.In(options.DataDirectory);
            var identity = ReadIdentity(files);
            var ordinal = identity?.Server;
            var isConfigured = options.Servers.Any(server => server.Id == options.ServerId && server.Ordinal == ordinal);
            var roster = RosterFile.Read(files);

            // A configured server without the file starts as configured, and its replica finds any roster in the log.
            if (roster is null && ordinal is { } owner && (RosterFile.ExistsIn(options.DataDirectory) || !isConfigured))
                roster = Rebuild(files, owner);
            if (roster is null) return null;
            var mayBeNew = FindRemaining(roster, options.ServerId)?.Ordinal != ordinal
                || IsJoining(roster, options.ServerId, hasStorage: false);
            return (roster, mayBeNew && identity is not null && EmptyStorage.IsIn(files, identity) ? null : ordinal);
        }
        catch (Exception e) when (e is StorageRefusedException or StorageFailureException)
        {
            // Recovery reports such a directory as well, unless the server cannot get that far without its roster.
            if (options.Servers.Any(server => server.Id == options.ServerId)) return null;
            throw new ConfigurationProblemException(e.Message, e);
        }
    }

    /// <summary>Restores a lost roster file from the snapshot and the log. Returns null if they have no committed roster.</summary>
    private static Roster? Rebuild(IFileSystem files, ReplicaId ordinal)
    {
        Roster? roster = null;
        try
        {
            using var storage = OfflineStorage.Open(files);
            roster = ReadCommitted(storage, ordinal);
            if (roster is not null) RosterFile.Write(files, roster);
        }
        catch (Exception e) when (e is DamagedDataException or SnapshotDamagedException or StorageFailureException { IsDiskFull: true })
        {
            // Recovery reports the damage. On a full disk, the next start reads the log again.
        }

        return roster;
    }

    /// <summary>
    /// A roster in the log is committed if a later one follows it (M3), or if it has added this server, whose storage is filled only
    /// afterwards (M8).
    /// </summary>
    private static Roster? ReadCommitted(OfflineStorage storage, ReplicaId ordinal)
    {
        using var snapshot = storage.OpenSnapshot();
        var committed = snapshot?.ReadState(includeItems: false).Stores.Roster;
        var newest = committed;
        var first = storage.Snapshot.Index.Next;
        for (var next = first; storage.Read(next, BytesPerRead) is { Count: > 0 } entries; next = entries[^1].Index.Next)
        {
            foreach (var barrier in entries.Where(static entry => entry.Kind == EntryKind.Barrier))
            {
                if (StoreRegistry.TryDecode(barrier.Payload.Span, out var registry) && registry.Roster?.Version > (newest?.Version ?? 0))
                    (committed, newest) = (newest, registry.Roster);
            }
        }

        var hasAdded = committed is null ? newest?.Voters.Contains(ordinal) == false : committed.Find(ordinal) is null;
        return hasAdded ? newest : committed;
    }
}
