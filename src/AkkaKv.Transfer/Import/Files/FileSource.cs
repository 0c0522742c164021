namespace AkkaKv.Transfer;

/// <summary>Loads an RDB file, an append-only file with or without RDB preamble, or the files that an AOF manifest lists.</summary>
internal sealed class FileSource(ImportSink sink)
{
    /// <param name="path">A file, a manifest, or the directory that holds the manifest.</param>
    /// <exception cref="IOException">A file is missing or damaged.</exception>
    public void Load(string path)
    {
        var isManifest = Directory.Exists(path) || path.EndsWith(AofManifest.Extension, StringComparison.Ordinal);
        if (!isManifest && new FileInfo(path) is { Exists: true, Length: 0 })
            throw new IOException($"{path} is empty.");
        var files = isManifest ? AofManifest.Read(path) : [path];
        for (var i = 0; i < files.Count; i++)
            LoadFile(files[i], isManifest || path.EndsWith(".aof", StringComparison.Ordinal), isLast: i == files.Count - 1);
    }

    private void LoadFile(string file, bool isAof, bool isLast)
    {
        using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        var input = new InputBuffer(stream);
        try
        {
            if (input.Peek() is not ('*' or '#' or -1) && !LoadSnapshot(file, input, isAof))
                return;
            if (LoadCommands(input) is not { } validBytes)
                return;
            if (!isLast || (validBytes == 0 && !isAof))
                throw new EndOfStreamException();
            sink.Warnings.Add($"{file} ends in an incomplete command or transaction. Everything after byte {validBytes} was ignored.");
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            var reason = e is EndOfStreamException ? "it is truncated" : e.Message;
            throw new IOException($"{file} is damaged near byte {input.Offset}: {reason}.", e);
        }
    }

    /// <summary>Returns true if commands may follow the snapshot.</summary>
    private bool LoadSnapshot(string file, InputBuffer input, bool isAof)
    {
        var snapshot = new RdbFile(input, sink) { PrecedesCommands = isAof };
        snapshot.Load();
        if (snapshot.IsShard)
            sink.Warnings.Add($"{file} holds one shard of a cluster. To import all shards, give the redis:// address of any node.");
        if (snapshot.HasSlotImport)
            sink.Warnings.Add($"{file} was saved during a slot migration, and holds only some keys of the migrating slots.");
        if (!snapshot.PrecedesCommands && input.Peek() >= 0)
            throw new InvalidDataException("data follows the end of the snapshot (an append-only file must be named *.aof)");
        return snapshot.PrecedesCommands;
    }

    /// <summary>Returns the length of the complete part if the file is truncated, otherwise null.</summary>
    private long? LoadCommands(InputBuffer input)
    {
        var reader = new ChangeReader(input);
        while (input.Peek() >= 0)
        {
            var offset = input.Offset;
            List<SourceChange> changes;
            try
            {
                changes = reader.Read();
            }
            catch (EndOfStreamException)
            {
                return offset;
            }

            foreach (var change in changes)
            {
                if (CommandTranslator.FindProblem(change) is { } problem)
                {
                    sink.Reject(problem);
                    continue;
                }

                foreach (var command in sink.Translator.Translate(change))
                    sink.Execute(change.Database, command);
            }
        }

        return null;
    }
}
