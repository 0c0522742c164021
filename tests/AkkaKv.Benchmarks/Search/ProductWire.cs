using System.Buffers;
using System.Text;
using AkkaKv.Resp;
using AkkaKv.Verification.Load;

namespace AkkaKv.Benchmarks.Search;

/// <summary>Writes hashes of five fields. A read is a query of a tag and a range, which ten of them match.</summary>
/// <param name="prefix">The start of the keys.</param>
/// <param name="changesFields">True to write new values to all fields. The queries then no longer match.</param>
internal sealed class ProductWire(Dataset data, string prefix, bool changesFields) : WireProtocol(data)
{
    public const string Schema = "SCHEMA name TEXT category TAG brand TAG price NUMERIC stock NUMERIC";

    /// <summary>Each category has a tenth of the products, so a range of a hundred prices has ten of them.</summary>
    private const int Categories = 10;
    private const int Matches = 10;

    private readonly int _keys = data.Keys;
    private readonly ArrayBufferWriter<byte> _request = new();
    private readonly ReplyScanner _scanner = new();
    private readonly byte[] _argument = new byte[64];

    public override int RequestBytesMax => 256;

    public override int WritePut(Span<byte> output, int key, int version)
    {
        // The multiplier is prime, so the prices are a permutation that is unrelated to the order of the keys.
        var price = (int)(((key * 15_485_863L) + (changesFields ? Random.Shared.Next() : 0)) % _keys);
        return Write(
            output,
            "HSET", $"{prefix}{key}", "name", $"model{price % 5003} colour{price % 31} size{price % 7}", "category",
            $"c{price % Categories}", "brand", $"brand{price % 997}", "price", $"{price}", "stock", $"{price % 499}");
    }

    public override int WriteGet(Span<byte> output, int key)
    {
        var lowest = Math.Min(key, _keys - (Categories * Matches));
        var query = $"@category:{{c{key % Categories}}} @price:[{lowest} ({lowest + (Categories * Matches)}]";
        return Write(output, "FT.SEARCH", "products", query);
    }

    public override OperationStatus Read(ReadOnlySpan<byte> input, out int consumed, out ReplyKind kind, out ReadOnlySpan<byte> text)
    {
        var status = _scanner.Scan(input, out consumed);
        text = input[..consumed];
        kind = text.StartsWith((byte)':') ? ReplyKind.Ok : text.StartsWith("*21\r\n:10\r\n"u8) ? ReplyKind.Unverified : ReplyKind.Error;
        return status;
    }

    private int Write(Span<byte> output, params ReadOnlySpan<string> arguments)
    {
        _request.ResetWrittenCount();
        RequestWriter.Begin(_request, arguments.Length);
        foreach (var argument in arguments)
            RequestWriter.Argument(_request, _argument.AsSpan(0, Encoding.ASCII.GetBytes(argument, _argument)));
        _request.WrittenSpan.CopyTo(output);
        return _request.WrittenCount;
    }
}
