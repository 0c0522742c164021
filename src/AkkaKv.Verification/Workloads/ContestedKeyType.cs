using System.Diagnostics;
using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Verification;

/// <summary>
/// The data type of a contested key, and the commands that clients run on it. The checker models registers, counters and lists. A score in
/// a sorted set is checked as a counter, and the last entry of a stream as a register.
/// </summary>
internal abstract class ContestedKeyType
{
    /// <summary>The types of those contested keys of a workload that every release has, one per key.</summary>
    public static readonly IReadOnlyList<ContestedKeyType> All =
        [new CounterKeyType(), new StringKeyType(), new ListKeyType(), new ScoreKeyType(), new StringKeyType(), new StreamKeyType()];

    /// <summary>The number of operations after which a key is retired.</summary>
    public virtual int OperationsMax => 400;

    /// <summary>Chooses a write operation.</summary>
    /// <param name="roll">A random number from 0 to 99.</param>
    /// <param name="wasSeen">Whether a client has seen a value in the key.</param>
    public abstract OperationKind ChooseWrite(int roll, bool wasSeen);

    public abstract string[] Command(RecordedOperation operation);

    /// <summary>Converts a reply to the output that <see cref="RegisterModel"/> expects.</summary>
    public virtual string? Output(OperationKind kind, RespValue reply) => kind switch
    {
        OperationKind.Set => null,
        OperationKind.Delete or OperationKind.Push => reply.Integer.ToString(CultureInfo.InvariantCulture),
        _ => reply.IsNull ? null : reply.ToString(),
    };

    protected static OperationKind ChooseRegisterWrite(int roll, bool wasSeen) => roll switch
    {
        < 13 => OperationKind.Delete,
        < 31 => OperationKind.SetIfAbsent,
        < 55 when wasSeen => OperationKind.SetIfEqual,
        _ => OperationKind.Set,
    };

    private class StringKeyType : ContestedKeyType
    {
        public override OperationKind ChooseWrite(int roll, bool wasSeen) => ChooseRegisterWrite(roll, wasSeen);

        public override string[] Command(RecordedOperation operation) => operation.Kind switch
        {
            OperationKind.Get => ["GET", operation.Key],
            OperationKind.Set => ["SET", operation.Key, operation.Input!],
            OperationKind.Delete => ["DEL", operation.Key],
            OperationKind.Increment => ["INCR", operation.Key],
            OperationKind.SetIfAbsent => ["SET", operation.Key, operation.Input!, "NX"],
            OperationKind.SetIfEqual => ["SET", operation.Key, operation.Input!, "IFEQ", operation.Expected!],
            _ => throw new UnreachableException(),
        };
    }

    private sealed class CounterKeyType : StringKeyType
    {
        public override OperationKind ChooseWrite(int roll, bool wasSeen) => roll < 13 ? OperationKind.Delete : OperationKind.Increment;
    }

    private sealed class ScoreKeyType : ContestedKeyType
    {
        private const string Member = "member";

        public override OperationKind ChooseWrite(int roll, bool wasSeen) => roll < 13 ? OperationKind.Delete : OperationKind.Increment;

        public override string[] Command(RecordedOperation operation) => operation.Kind switch
        {
            OperationKind.Get => ["ZSCORE", operation.Key, Member],
            OperationKind.Delete => ["ZREM", operation.Key, Member],
            OperationKind.Increment => ["ZINCRBY", operation.Key, "1", Member],
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>A FIFO queue: elements are pushed at the tail and popped at the head.</summary>
    private sealed class ListKeyType : ContestedKeyType
    {
        public override OperationKind ChooseWrite(int roll, bool wasSeen) =>
            roll < 6 ? OperationKind.Delete : roll < 55 ? OperationKind.Pop : OperationKind.Push;

        public override string[] Command(RecordedOperation operation) => operation.Kind switch
        {
            OperationKind.Get => ["LRANGE", operation.Key, "0", "-1"],
            OperationKind.Delete => ["DEL", operation.Key],
            OperationKind.Pop => ["LPOP", operation.Key],
            OperationKind.Push => ["RPUSH", operation.Key, operation.Input!],
            _ => throw new UnreachableException(),
        };

        public override string? Output(OperationKind kind, RespValue reply) => kind != OperationKind.Get ? base.Output(kind, reply)
            : reply.Items.Count == 0 ? null : string.Join(RegisterModel.Separator, reply.Items.Select(element => element.Text));
    }

    private sealed class StreamKeyType : ContestedKeyType
    {
        public override OperationKind ChooseWrite(int roll, bool wasSeen) => roll < 13 ? OperationKind.Delete : OperationKind.Set;

        public override string[] Command(RecordedOperation operation) => operation.Kind switch
        {
            OperationKind.Get => ["XREVRANGE", operation.Key, "+", "-", "COUNT", "1"],
            OperationKind.Delete => ["XTRIM", operation.Key, "MAXLEN", "0"],
            OperationKind.Set => ["XADD", operation.Key, "MAXLEN", "1", "*", "value", operation.Input!],
            _ => throw new UnreachableException(),
        };

        public override string? Output(OperationKind kind, RespValue reply) => kind != OperationKind.Get ? base.Output(kind, reply)
            : reply.Items.Count == 0 ? null : reply.Items[0].Items[1].Items[1].Text;
    }
}
