namespace AkkaKv.Core;

/// <summary>
/// Asks a server's replica to withdraw the requests that contain a script and have not been sent to a leader yet. Withdrawn requests are
/// never executed.
/// </summary>
/// <param name="Done">
/// Called once, on the replica's thread, with the number of withdrawn requests and the number of script requests that can no longer be
/// withdrawn.
/// </param>
internal sealed record KillScripts(Action<int, int> Done);
