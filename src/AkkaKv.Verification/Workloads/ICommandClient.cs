namespace AkkaKv.Verification;

/// <summary>A client with one command in flight at a time. It never repeats a command that may have been executed.</summary>
internal interface ICommandClient : IDisposable
{
    Task<Outcome> ExecuteAsync(params string[] command);
}

/// <summary>Creates the alternative routes of one workload client to a store, usually one for each server.</summary>
/// <param name="timeout">The time after which a command's outcome is unknown.</param>
internal delegate List<ICommandClient> ClientFactory(TimeSpan timeout);
