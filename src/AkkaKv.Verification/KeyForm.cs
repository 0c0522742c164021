using System.Diagnostics;
using System.Globalization;
using AkkaKv.Resp;

namespace AkkaKv.Verification;

/// <summary>
/// The data type of a contested key, and the commands that clients run on it. The checker models registers, counters and lists. A score in
/// a sorted set is checked as a counter, and the last entry of a stream as a register.
/// </summary>
public abstract class KeyForm
{
    /// <summary>The types of a workload's contested keys, one per key.</summary>
    public static readonly IReadOnlyList<KeyForm> All =
        [new CounterForm(), new StringForm(), new ListForm(), new ScoreForm(), new StringForm(), new StreamForm()];

    /// <summary>Chooses a write operation.</summary>
    /// <param name="draw">A random number from 0 to 99.</param>
    /// <param name="wasSeen">Whether a client has seen a value in the key.</param>
    public abstract OperationKind Choose(int draw, bool wasSeen);

    public abstract string[] Command(Operation operation);

    /// <summary>Converts a reply to the output that <see cref="RegisterModel"/> expects.</summary>
    public virtual string? Output(OperationKind kind, RespValue reply) => kind switch
    {
        OperationKind.Set => null,
        OperationKind.Delete or OperationKind.Push => reply.Integer.ToString(CultureInfo.InvariantCulture),
        _ => reply.IsNull ? null : reply.ToString(),
    };

    private class StringForm : KeyForm
    {
        public override OperationKind Choose(int draw, bool wasSeen) => draw switch
        {
            < 13 => OperationKind.Delete,
            < 31 => OperationKind.SetIfAbsent,
            < 55 when wasSeen => OperationKind.SetIfEqual,
            _ => OperationKind.Set,
        };

        public override string[] Command(Operation operation) => operation.Kind switch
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

    private sealed class CounterForm : StringForm
    {
        public override OperationKind Choose(int draw, bool wasSeen) => draw < 13 ? OperationKind.Delete : OperationKind.Increment;
    }

    private sealed class ScoreForm : KeyForm
    {
        private const string Member = "member";

        public override OperationKind Choose(int draw, bool wasSeen) => draw < 13 ? OperationKind.Delete : OperationKind.Increment;

        public override string[] Command(Operation operation) => operation.Kind switch
        {
            OperationKind.Get => ["ZSCORE", operation.Key, Member],
            OperationKind.Delete => ["ZREM", operation.Key, Member],
            OperationKind.Increment => ["ZINCRBY", operation.Key, "1", Member],
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>A FIFO queue: elements are pushed at the tail and popped at the head.</summary>
    private sealed class ListForm : KeyForm
    {
        public override OperationKind Choose(int draw, bool wasSeen) =>
            draw < 6 ? OperationKind.Delete : draw < 55 ? OperationKind.Pop : OperationKind.Push;

        public override string[] Command(Operation operation) => operation.Kind switch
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

    private sealed class StreamForm : KeyForm
    {
        public override OperationKind Choose(int draw, bool wasSeen) => draw < 13 ? OperationKind.Delete : OperationKind.Set;

        public override string[] Command(Operation operation) => operation.Kind switch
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
