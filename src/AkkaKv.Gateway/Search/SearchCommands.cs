using AkkaKv.Core.Operations;
using AkkaKv.Core.Search.Commands;

namespace AkkaKv.Gateway.Search;

/// <summary>What the command table and the validation of requests must know about the search commands.</summary>
internal static class SearchCommands
{
    /// <summary>Returns true for the command with which a shard asks another for its part of a query. Clients cannot send it.</summary>
    public static bool IsShardRequest(CommandSpec command) => command is FtPart;

    /// <summary>Returns true if a command queries or defines an index of the whole deployment.</summary>
    public static bool SpansShards(CommandSpec command) => command is ShardedRead or DefinitionCommand;

    /// <summary>Returns the error for a command that is not allowed in a database; otherwise null.</summary>
    public static string? CheckDatabase(Operation operation, int database) =>
        operation is FtCreate && database != 0 ? FtCreate.DatabaseError : null;
}
