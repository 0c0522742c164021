using System.Globalization;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>A command that the source executed, and the database in which it ran.</summary>
internal readonly record struct SourceChange(int Database, ReadOnlyMemory<byte>[] Command)
{
    /// <summary>True for a flush of database 0.</summary>
    public bool DropsIndexes => Command[0].Is("FLUSHALL") || (Command[0].Is("FLUSHDB") && Database == 0);
}

/// <summary>Reads an append-only file or a replication stream in atomic units, and resolves SELECT, MULTI and EXEC.</summary>
/// <param name="database">The database that is selected at the start.</param>
internal sealed class ChangeReader(InputBuffer input, int database = 0)
{
    private int _database = database;

    /// <summary>Reads one command or one whole transaction. The list is empty after a SELECT or an annotation.</summary>
    /// <exception cref="EndOfStreamException">The input ends inside the command or transaction.</exception>
    /// <exception cref="InvalidDataException">The input is malformed.</exception>
    public List<SourceChange> Read()
    {
        var changes = new List<SourceChange>();
        var isInTransaction = false;
        do
        {
            if (input.Peek() is '#' or '\n')
            {
                input.ReadLine(); // A timestamp annotation or a keepalive.
                continue;
            }

            var command = input.ReadCommand();
            if (command[0].Is("MULTI") || command[0].Is("EXEC"))
                isInTransaction = command[0].Is("MULTI");
            else if (!command[0].Is("SELECT"))
                changes.Add(new SourceChange(_database, command));
            else if (command.Length != 2 || !int.TryParse(command[1].Span, NumberStyles.None, CultureInfo.InvariantCulture, out _database))
                throw new InvalidDataException("a SELECT names no database");
        }
        while (isInTransaction);
        return changes;
    }
}
