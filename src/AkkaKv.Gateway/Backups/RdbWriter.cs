using System.Buffers.Binary;
using AkkaKv.Core;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Gateway.Backups;

/// <summary>Writes items as an RDB file of Redis, with the encodings of DUMP. It has only keys and function libraries.</summary>
internal sealed class RdbWriter : IDisposable
{
    private const byte ExpiryOpcode = 252, SelectOpcode = 254, EndOpcode = 255;

    private static readonly ReadEnvironment Unlimited = new(ReplyBytesMax: int.MaxValue)
    {
        LargeLimits = new LargeCommandLimits(LargeCommandLimits.WorkBytesMax, MemoryBytes: Array.MaxLength),
    };

    private readonly Action<ReadOnlySpan<byte>> _output;
    private readonly ReplyWriter _noReply = new();
    private DumpWriter _writer;
    private ulong _checksum;
    private int? _database;

    public RdbWriter(Action<ReadOnlySpan<byte>> output)
    {
        _output = output;
        _writer = new DumpWriter(Send);

        // Valkey refuses the later versions of Redis. Redis reads the expiries of fields whatever the version says.
        _writer.WriteBytes("REDIS0010"u8);
    }

    /// <summary>The number of keys written so far.</summary>
    public long Keys { get; private set; }

    /// <summary>Returns the memory that writing an item takes. Only the value of a module's type is encoded as a whole.</summary>
    public static long MemoryOf(Item item) => DataTypeTable.Of(item) is ModuleType ? 3 * item.SnapshotBytes : 0;

    /// <param name="database">The item's database, or <see cref="Databases.SystemDatabase"/>.</param>
    /// <param name="now">Keys that have expired at this time, in Unix milliseconds, are left out.</param>
    /// <exception cref="IOException">The value is too large.</exception>
    public void Write(int database, Item item, long now)
    {
        if (database == Databases.SystemDatabase)
            WriteLibraries(item);
        else if (!item.IsExpired(now))
            WriteKey(database, item);
    }

    public void Complete()
    {
        _writer.WriteBytes([EndOpcode]);
        _writer.Flush();
        Span<byte> checksum = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(checksum, _checksum);
        _output(checksum);
    }

    public void Dispose() => _noReply.Dispose();

    private void WriteLibraries(Item table)
    {
        if (table is not CollectionItem { Elements: var libraries } || !SystemTables.Libraries.HasName(table.Key))
            return;
        for (var library = libraries.First; library.IsFound; library.MoveNext())
        {
            _writer.WriteBytes([(byte)DumpType.Library]);
            _writer.WriteString(LibraryRecord.Read(library.Value).Source);
        }
    }

    private void WriteKey(int database, Item item)
    {
        if (_database != database)
        {
            _writer.WriteBytes([SelectOpcode]);
            _writer.WriteNumber(database);
            _database = database;
        }

        if (item.ExpireAt != Item.NoExpiry)
        {
            _writer.WriteBytes([ExpiryOpcode]);
            _writer.WriteInt64(item.ExpireAt);
        }

        var x = new Execution(new ReadContext(in Unlimited, item), default, _noReply);
        _writer.Key = item.KeyArray ?? item.Key.ToArray();
        DataTypeTable.Of(item).Dump(ref x, item, _writer);
        if (x.Budget.IsExceeded)
            throw new IOException($"The key '{BoundedText.Quote(item.Key)}' is too large for an RDB file.");
        Keys++;

        // The buffer may have grown to the size of the value.
        if (MemoryOf(item) == 0)
            return;
        _writer.Flush();
        _writer = new DumpWriter(Send);
    }

    private void Send(ReadOnlySpan<byte> bytes)
    {
        _checksum = Crc64.Compute(bytes, _checksum);
        _output(bytes);
    }
}
