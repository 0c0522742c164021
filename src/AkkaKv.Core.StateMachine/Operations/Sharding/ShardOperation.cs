using System.Globalization;
using System.Text;
using AkkaKv.Core.Access;
using AkkaKv.Core.Sharding;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Sharding;

/// <summary>
/// A subcommand of SHARD that goes through the log. Those with <see cref="CommandFlags.Composed"/> come only from the servers of the
/// deployment. Each may be repeated, or arrive late, without harm. An error with the prefix TRYAGAIN is expected to pass.
/// </summary>
internal abstract class ShardOperation : Operation
{
    /// <summary>The longest slot list or encoded directory. It bounds the work of a request.</summary>
    private const int ArgumentBytesMax = 1024 * 1024;

    private protected ShardOperation(int code, string line, string summary, CommandFlags flags, KeySpec keys = default)
        : base(
            code, "cluster", "SHARD|" + line, summary,
            flags | CommandFlags.Write | CommandFlags.Admin | CommandFlags.NoScript | CommandFlags.NoMulti | CommandFlags.Staging, keys)
    {
        Categories = Categories.Admin | Categories.Slow | Categories.Dangerous;
    }

    public override int Level => FeatureLevel.V5;

    /// <summary>Builds a request. An argument is bytes, or a value that is written as invariant text.</summary>
    public static OwnedRequest Request<T>(params ReadOnlySpan<object> arguments)
        where T : ShardOperation
    {
        var all = new List<ReadOnlyMemory<byte>> { Encoding.ASCII.GetBytes(OperationTable.Get<T>().Name.Split('|')[1]) };
        foreach (var argument in arguments)
            all.Add(argument as byte[] ?? Encoding.UTF8.GetBytes(Convert.ToString(argument, CultureInfo.InvariantCulture)!));
        return new OwnedRequest("shard", [.. all]);
    }

    /// <summary>Checks each argument by its name in the syntax line. Any argument with another name is a non-negative integer.</summary>
    protected sealed override string? Check(RequestArguments arguments)
    {
        var names = Syntax.Replace("[", "", StringComparison.Ordinal).Replace("]", "", StringComparison.Ordinal).Split(' ');
        if (arguments.Count - 2 > names.Length) return Errors.WrongNumberOfArguments(Name);
        for (var i = 2; i < arguments.Count; i++)
        {
            var name = names[i - 2];
            var isValid = name switch
            {
                "data" => true,
                _ when arguments[i].Length > ArgumentBytesMax => false,
                "listing" => ShardDecoder.DecodeListing(arguments[i]) is not null,
                "directory" => ShardDecoder.DecodeDirectory(arguments[i]) is not null,
                "slots" => SlotSet.Parse(arguments[i]) is { IsEmpty: false },
                "bytes-per-second" => IsNumber(arguments[i], MovePlan.BytesPerSecondMin, int.MaxValue),
                "listing-version" => IsNumber(arguments[i], 1, Replacement.VersionMax),
                "shard" => IsNumber(arguments[i], 0, ShardDirectory.ShardsMax - 1),
                _ => IsNumber(arguments[i], 0, long.MaxValue / 4),
            };
            if (!isValid) return $"ERR invalid {name} in '{Name}'";
        }

        return null;
    }

    internal sealed override void Run(ref Execution x)
    {
        var replyStart = x.Reply.Length;
        for (var i = 2; i < x.Count; i++) x.Budget.ChargeBytes(x[i].Length);
        var error = x.Log.Shard is { } shard ? Run(ref x, shard) : RunOutsideDeployment(ref x);
        if (error is not null) x.Reply.Error(error);
        else if (x.Reply.Length == replyStart && !x.Budget.IsRefused) x.Reply.Ok();
    }

    /// <summary>Executes the command. Returns an error, or null. The reply is OK unless the method writes another.</summary>
    private protected abstract string? Run(ref Execution x, ShardState shard);

    private protected virtual string? RunOutsideDeployment(ref Execution x) => "ERR this store is not a shard of a deployment";

    private protected static SlotSet SlotsAt(in Execution x, int index) => SlotSet.Parse(x[index])!;

    private static bool IsNumber(ReadOnlySpan<byte> argument, long min, long max) =>
        RespNumber.TryParse(argument, out var number) && number >= min && number <= max;
}
