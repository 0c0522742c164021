namespace AkkaKv.Gateway.Health;

/// <summary>
/// The diagnosis of a sick server, as INFO, the status page, <c>status</c> and <c>doctor</c> show it. The texts contain neither ':' nor
/// '=', at which clients split the lines of INFO.
/// </summary>
/// <param name="Server">The server's id in the configuration.</param>
/// <param name="Condition">A stable name for programs, such as <c>disk_stalled</c>.</param>
/// <param name="Cause">What is wrong, as a clause that follows the server's name.</param>
/// <param name="Advice">What the operator should do, in full sentences.</param>
internal sealed record ServerProblem(int Server, string Condition, string Cause, string Advice);
