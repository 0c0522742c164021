using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaKv.Core.Search;

/// <summary>
/// The format of a saved graph: a header, then the id, the hash and the links of each node, then a checksum. It has neither vectors nor
/// keys, so it fits any tree with many of the same vectors. A file is only a cache, in the machine's byte order; a release may change the
/// format, and ignore older files.
/// </summary>
internal static class GraphFile
{
    private const ulong Magic = 0x3148_5041_5247_564B;

    /// <summary>The header has the magic number, the hash of the options, the number of nodes, and the hashes of some live nodes.</summary>
    private const int FixedWords = 3;
    private const int HeaderWords = FixedWords + Samples;
    private const int Samples = 32;

    /// <summary>Returns about the length of a graph's file.</summary>
    public static long BytesOf(HnswGraph graph) => graph.Count * ((2L * sizeof(ulong)) + (sizeof(int) * ((2L * graph.Links) + 2)));

    /// <summary>Returns a value that is equal for graphs with the same options.</summary>
    public static ulong OptionsOf(HnswGraph graph) => graph.HashOf(Encoding.UTF8.GetBytes(graph.Space.ToString()!));

    /// <summary>Describes a graph that has a live node.</summary>
    public static GraphSummary SummaryOf(HnswGraph graph)
    {
        var liveCount = graph.Count - graph.DeadCount;
        Invariant.Holds(liveCount > 0);
        var live = 0L;
        var samples = new List<ulong>();
        foreach (var node in graph.Nodes)
        {
            if (node is not { IsDead: false }) continue;
            while (samples.Count < Samples && (long)liveCount * samples.Count / Samples == live) samples.Add(node.Hash);
            live++;
        }

        return new GraphSummary(OptionsOf(graph), graph.Count, [.. samples]);
    }

    /// <summary>Writes the nodes with consecutive ids, so that a graph which has shrunk is small when it is read.</summary>
    public static void Write(HnswGraph graph, GraphSummary summary, Stream output)
    {
        var checksum = new XxHash3();
        Put<ulong>([Magic, summary.Options, (ulong)graph.Count, .. summary.Samples]);
        var ids = new int[graph.IdCount];
        for (int id = 0, next = 0; id < ids.Length; id++) ids[id] = graph.Nodes[id] is null ? HnswGraph.NoNode : next++;
        Span<int> links = stackalloc int[(HnswGraph.LevelMax + 2) * graph.Links];
        for (var id = 0; id < ids.Length; id++)
        {
            if (graph.Nodes[id] is not { } node) continue;
            for (var i = 0; i < node.Links.Length; i++)
                links[i] = node.Links[i] == HnswGraph.NoNode ? HnswGraph.NoNode : ids[node.Links[i]];
            Put<ulong>([(ulong)ids[id], node.Hash]);
            Put<int>(links[..node.Links.Length]);
        }

        Put<ulong>([checksum.GetCurrentHashAsUInt64()]);

        void Put<T>(ReadOnlySpan<T> values)
            where T : struct
        {
            checksum.Append(MemoryMarshal.AsBytes(values));
            output.Write(MemoryMarshal.AsBytes(values));
        }
    }

    /// <summary>Returns null if the file has another format.</summary>
    public static GraphSummary? ReadSummary(Stream input)
    {
        var header = new ulong[HeaderWords];
        var isKnown = TryRead<ulong>(input, header) && header[0] == Magic;
        return isKnown ? new GraphSummary(header[1], (long)header[2], header[FixedWords..]) : null;
    }

    /// <summary>Fills an empty graph with dead nodes that have no vectors. Returns false if the file is damaged.</summary>
    public static bool TryRead(Stream input, HnswGraph graph)
    {
        Span<ulong> header = stackalloc ulong[HeaderWords];
        Span<ulong> start = stackalloc ulong[2];
        if (!IsIntact(input) || !TryRead(input, header) || header[0] != Magic || header[1] != OptionsOf(graph)) return false;
        for (var left = header[2]; left > 0; left--)
        {
            if (!TryRead(input, start) || start[0] < (ulong)graph.IdCount || start[0] >= int.MaxValue) return false;
            var node = graph.NewNode(start[1]);
            if (!TryRead<int>(input, node.Links)) return false;
            graph.Put((int)start[0], node);
        }

        return true;
    }

    /// <summary>Verifies the checksum before anything is allocated by the file's numbers, and returns to the start.</summary>
    private static bool IsIntact(Stream input)
    {
        var (checksum, buffer) = (new XxHash3(), new byte[64 * 1024]);
        for (var left = input.Length - sizeof(ulong); left > 0; left -= buffer.Length)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(left, buffer.Length));
            if (!TryRead(input, part)) return false;
            checksum.Append(part);
        }

        Span<ulong> stored = stackalloc ulong[1];
        var isIntact = TryRead(input, stored) && stored[0] == checksum.GetCurrentHashAsUInt64();
        input.Position = 0;
        return isIntact;
    }

    private static bool TryRead<T>(Stream input, Span<T> values)
        where T : struct
    {
        var bytes = MemoryMarshal.AsBytes(values);
        return input.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) == bytes.Length;
    }
}

/// <summary>What is needed to tell whether a saved graph fits a tree.</summary>
/// <param name="Options">See <see cref="GraphFile.OptionsOf"/>.</param>
/// <param name="Samples">The hashes of some of its vectors.</param>
internal sealed record GraphSummary(ulong Options, long Nodes, ulong[] Samples);
