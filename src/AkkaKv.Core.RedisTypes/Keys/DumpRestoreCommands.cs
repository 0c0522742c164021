using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Rdb;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.RedisTypes.Keys;

/// <summary>Replies with nil for a missing key. The payload does not include the key's expiry.</summary>
internal sealed class Dump() : Operation(
    83, "generic", "DUMP key", "Serializes a value for RESTORE, in Redis's format.", CommandFlags.ReadOnly,
    KeySpec.One)
{
    internal override void Run(ref Execution x)
    {
        if (x.Find(x[1]) is { } item) DumpFormat.Write(ref x, item);
        else x.Reply.Null();
    }
}

/// <summary>An expiry in the past deletes the key immediately.</summary>
internal sealed class Restore() : Operation(
    84, "generic", "RESTORE key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]",
    "Creates a key from a DUMP payload.",
    CommandFlags.WriteOnly | CommandFlags.DenyOutOfMemory | CommandFlags.Dangerous | CommandFlags.GrowsValue, KeySpec.One)
{
    internal override string? CheckAt(Features features, RequestArguments arguments) =>
        features.HasCorrectedCommands
            ? CheckOptions(arguments) ?? DumpFormat.Check(arguments[3], features)
            : base.CheckAt(features, arguments);

    internal static string? CheckOptions(RequestArguments arguments) => RestoreOptions.Read(arguments).Error;

    internal override void Run(ref Execution x)
    {
        var options = RestoreOptions.Read(x.Arguments);
        var target = x.LookupForWrite(x[1]);
        if (target.Item is not null && !options.Replaces)
        {
            x.Reply.Error("BUSYKEY Target key name already exists.");
            return;
        }

        var time = x.Integer(2);
        var expireAt = time == 0 ? Item.NoExpiry : (options.IsAbsolute ? Expiry.At(time) : Expiry.After(time)).Resolve(x);
        if (DumpFormat.Restore(ref x, target, x[3], expireAt) is { } error) x.Reply.Error(error);
        else if (!x.Budget.IsRefused) x.Reply.Ok();
    }

    private struct RestoreOptions
    {
        public bool Replaces;
        public bool IsAbsolute;
        public string? Error;

        public static RestoreOptions Read(RequestArguments arguments)
        {
            var options = default(RestoreOptions);
            for (var i = 4; i < arguments.Count && options.Error is null; i++)
            {
                var isIdleTime = arguments.Is(i, "IDLETIME"u8);
                if (arguments.Is(i, "REPLACE"u8)) options.Replaces = true;
                else if (arguments.Is(i, "ABSTTL"u8)) options.IsAbsolute = true;
                else if ((!isIdleTime && !arguments.Is(i, "FREQ"u8)) || ++i == arguments.Count) options.Error = Errors.Syntax;
                else if (!RespNumber.TryParse(arguments[i], out var number)) options.Error = Errors.NotAnInteger;
                else if (isIdleTime && number < 0) options.Error = "ERR Invalid IDLETIME value, must be >= 0";
                else if (!isIdleTime && number is < 0 or > 255) options.Error = "ERR Invalid FREQ value, must be >= 0 and <= 255";
            }

            options.Error ??= !RespNumber.TryParse(arguments[2], out var time) ? Errors.NotAnInteger
                : time < 0 ? "ERR Invalid TTL value, must be >= 0"
                : null;
            return options;
        }
    }
}
