using System.Buffers.Binary;
using System.Globalization;
using AkkaKv.Core;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.RespClient;

namespace AkkaKv.Transfer;

/// <summary>Loads an RDB snapshot: a dump.rdb, the base of an append-only file, or the first copy that a replica receives.</summary>
internal sealed class RdbFile(InputBuffer input, ImportSink sink)
{
    private const int HeaderBytes = 9;
    private const int FirstVersionWithChecksum = 5;

    private readonly RdbScanner _scanner = new(input);
    private ushort _version;

    private enum Opcode : byte
    {
        /// <summary>Metadata of the next key in Redis, an unfinished slot import in Valkey.</summary>
        KeyMetadataOrSlotImport = 243,
        SlotInfo = 244,
        Library = 245,
        ModuleAux = 247,
        IdleTime = 248,
        Frequency = 249,
        Aux = 250,
        TableSizes = 251,
        ExpiryMilliseconds = 252,
        ExpirySeconds = 253,
        SelectDatabase = 254,
        End = 255,
    }

    /// <summary>True if commands follow the snapshot. They may renew a key that has expired by now, so such keys are loaded too.</summary>
    public bool PrecedesCommands { get; set; }

    /// <summary>True if the snapshot has per-slot records, which only a server in cluster mode writes.</summary>
    public bool IsShard { get; private set; }

    /// <summary>True if the server was importing slots, so that it holds a part of another shard's keys.</summary>
    public bool HasSlotImport { get; private set; }

    /// <summary>The database that is selected where the replication stream continues, if the source is itself a replica.</summary>
    public int StreamDatabase { get; private set; }

    private HashTemplates Templates => field ??= new(_scanner);

    private bool IsValkey => RdbVersion.IsValkey(_version);

    /// <summary>Loads everything up to and including the checksum.</summary>
    /// <exception cref="InvalidDataException">The snapshot is corrupt.</exception>
    /// <exception cref="EndOfStreamException">It is truncated.</exception>
    /// <exception cref="IOException">It has a value of an unknown type.</exception>
    public void Load()
    {
        input.BeginChecksum();
        ReadHeader();
        var database = 0;
        var expireAt = Item.NoExpiry;
        for (byte code; (code = input.ReadByte()) != (byte)Opcode.End;)
        {
            switch ((Opcode)code)
            {
                case Opcode.SelectDatabase:
                    database = (int)Math.Min(_scanner.ReadLength(), int.MaxValue);
                    break;
                case Opcode.ExpirySeconds:
                    expireAt = BinaryPrimitives.ReadInt32LittleEndian(input.Read(sizeof(int))) * 1000L;
                    break;
                case Opcode.ExpiryMilliseconds:
                    expireAt = _scanner.ReadInt64();
                    break;
                case (Opcode)HashTemplates.Opcode when !IsValkey:
                    Templates.ReadTemplate();
                    break;
                case >= Opcode.KeyMetadataOrSlotImport:
                    ReadRecord((Opcode)code);
                    break;
                default:
                    ReadKey(code, database, expireAt);
                    expireAt = Item.NoExpiry;
                    break;
            }
        }

        // A server with `rdbchecksum no` writes zero.
        var checksum = input.EndChecksum();
        if (_version >= FirstVersionWithChecksum && (ulong)_scanner.ReadInt64() is not 0 and var stored && stored != checksum)
            throw new InvalidDataException("the RDB checksum is wrong");
    }

    private void ReadHeader()
    {
        var header = input.Read(HeaderBytes);
        var digits = header.StartsWith("REDIS"u8) ? header[5..] : header.StartsWith("VALKEY"u8) ? header[6..] : default;
        if (!ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out _version))
            throw new InvalidDataException("there is no RDB header");
    }

    private void ReadRecord(Opcode opcode)
    {
        switch (opcode)
        {
            case Opcode.Library:
                sink.AddLibrary(ReadString());
                break;
            case Opcode.Aux:
                var name = ReadString();
                var value = ReadString();
                PrecedesCommands |= (name.Is("aof-preamble") || name.Is("aof-base")) && value.Is("1");
                IsShard |= name.Is("slot-info");
                sink.Translator.ReadHeaderField(name, value.Span);
                if (name.Is("repl-stream-db") && int.TryParse(value.Span, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
                    StreamDatabase = index;
                break;
            case Opcode.ModuleAux:
                ReadModuleState();
                break;
            case Opcode.KeyMetadataOrSlotImport when IsValkey:
                HasSlotImport = true;
                _scanner.SkipString();
                for (var ranges = _scanner.ReadLength(); ranges > 0; ranges--)
                    _scanner.SkipLengths(2);
                break;
            case Opcode.KeyMetadataOrSlotImport:
                _scanner.SkipKeyMetadata();
                sink.Warnings.Add("Metadata that a module attached to keys was skipped.");
                break;
            case Opcode.SlotInfo:
                IsShard = true;
                _scanner.SkipLengths(3);
                break;
            case Opcode.TableSizes:
                _scanner.SkipLengths(2);
                break;
            case Opcode.IdleTime:
                _scanner.SkipLengths(1);
                break;
            case Opcode.Frequency:
                input.ReadByte();
                break;
            default:
                throw new InvalidDataException($"RDB opcode {(int)opcode} is unknown");
        }
    }

    private void ReadModuleState()
    {
        var start = _scanner.PeekModuleId();
        DumpedLength.TryRead(ref start, out var bits);
        var id = new ModuleId(bits);
        if (!_scanner.TryCaptureModule(out var fields) || !DumpedLength.TryRead(ref fields, out _)
            || id.Name is not (SavedIndexReader.IndexType or SavedIndexReader.DictionaryType))
        {
            // This may hold indexes, such as those of Valkey.
            sink.Warnings.AddAboutIndex($"The global state of module type '{id.Name}' was skipped.");
        }
        else if (id.Name == SavedIndexReader.IndexType)
        {
            SavedIndexReader.Read(fields, id.Version, out var loss).ForEach(sink.AddIndex);
            if (loss is not null)
                sink.Warnings.AddAboutIndex(loss);
        }
        else if (SavedIndexReader.HasDictionaries(fields))
        {
            sink.Warnings.Add(SavedIndexReader.LosesDictionaries);
        }
    }

    private void ReadKey(byte code, int database, long expireAt)
    {
        var key = new SourceKey(database, ReadString(), expireAt);
        var encoding = (DumpType)code;
        var isModule = encoding == DumpType.Module;
        if (HashTemplates.IsHash(code) && !IsValkey)
        {
            var fits = Templates.TryReadHash(code, out encoding, out var content);
            Add(key, encoding, DataTypeTable.Find(encoding, _version, [], Features.Current)!, fits, content);
        }
        else if (!encoding.IsCompactHash()
            && DataTypeTable.Find(encoding, _version, isModule ? _scanner.PeekModuleId() : [], Features.Current) is { } type)
        {
            var fits = isModule ? _scanner.TryCaptureModule(out var content) : _scanner.TryCapture(encoding, type.Code, out content);
            Add(key, encoding, type, fits, content);
        }
        else if (isModule)
        {
            sink.Reject(key, $"has the module type '{_scanner.SkipModule()}'");
        }
        else if (code == RdbScanner.ArrayType && !IsValkey)
        {
            _scanner.SkipArray();
            sink.Reject(key, "has the type 'array'");
        }
        else
        {
            // The end of such a value cannot be found, so reading stops here.
            sink.Reject(key, $"has the unknown RDB type {code}");
            sink.ThrowIfRejected();
        }
    }

    private void Add(SourceKey key, DumpType encoding, DataType type, bool fits, ReadOnlySpan<byte> content)
    {
        var now = PrecedesCommands ? 0 : DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        if (!fits)
        {
            sink.RejectTooLarge(key, type);
        }
        else if (sink.Add(key, encoding, type, content, now) is { } error)
        {
            // A module's value may be intact, but have another version or exceed a limit. The checksum shows whether it is damaged.
            if (encoding != DumpType.Module)
                throw new InvalidDataException($"the value of key {Arg.Quote(key.Name.Span)} is invalid");
            sink.Reject(key, $"is a {type.Noun} that was refused: {error}");
        }
    }

    private ReadOnlyMemory<byte> ReadString() => _scanner.ReadString() ?? throw new InvalidDataException("a name is longer than 512 MiB");
}
