using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Hashes;

internal sealed class HGetDel() : Operation(
    169, "hash", "HGETDEL key FIELDS numfields field [field ...]", "Returns the values of fields and removes them.",
    CommandFlags.Write | CommandFlags.Fast, KeyPlaces.One)
{
    private protected override string EventName => "hdel";

    public override string? Check(RequestArguments arguments) => FieldList.Read(arguments, 2, 1, out _);

    internal override void Run(ref Execution x)
    {
        if (!x.TryAim<HashValue>(x[1], out var target, out var hash)) return;
        var fields = x.Arguments.From(4);
        var firsts = FieldList.Firsts(fields);
        x.Reply.Array(fields.Count);
        for (var i = 0; i < fields.Count; i++) x.Reply.ValueOf(firsts[i] == i ? hash.Find(fields[i]) : default);
        var before = hash.Count;
        hash = hash.Remove(fields);
        x.Write(target, hash, before - hash.Count);
    }
}

/// <summary>Without an option the times stay.</summary>
internal sealed class HGetEx() : Operation(
    170, "hash", "HGETEX key [" + ExpiryOption.Syntax + "|PERSIST] FIELDS numfields field [field ...]",
    "Returns the values of fields and sets their expiry.", CommandFlags.Write | CommandFlags.Fast, KeyPlaces.One)
{
    private protected override string EventName => "hexpire";

    public override string? Check(RequestArguments arguments)
    {
        var fieldsAt = Read(arguments, out _, out var error);
        return error ?? FieldList.Read(arguments, fieldsAt, 1, out _);
    }

    internal override void Run(ref Execution x)
    {
        var first = Read(x.Arguments, out var expiry, out _) + 2;
        if (!x.TryAim<HashValue>(x[1], out var target, out var hash)) return;
        var expireAt = expiry.Kind is ExpiryKind.None or ExpiryKind.Keep ? Item.NoExpiry : expiry.Resolve(x.Now);
        var fields = x.Arguments.From(first);
        var firsts = FieldList.Firsts(fields);
        var areChanged = new bool[fields.Count];
        x.Reply.Array(fields.Count);
        for (var i = 0; i < fields.Count; i++)
        {
            var isGone = expireAt <= x.ExpiryTime && firsts[i] != i;
            var field = isGone ? default : hash.Find(fields[i]);
            x.Reply.ValueOf(field);
            areChanged[i] = field.IsFound && expiry.Kind != ExpiryKind.Keep && firsts[i] == i && expireAt != hash.ExpiryOf(fields[i]);
        }

        x.Event = expireAt == Item.NoExpiry ? "hpersist" : expireAt <= x.ExpiryTime ? "hdel" : null;
        x.Write(target, hash.Expire(fields.Where(areChanged), step: 1, expireAt), areChanged.Count(true));
    }

    /// <summary>Reads the option, if there is one, and returns where FIELDS must stand.</summary>
    private int Read(RequestArguments arguments, out Expiry expiry, out string? error)
    {
        if (ExpiryOption.TryRead(arguments, 2, Name, out expiry, out error, isOfField: true)) return 4;
        expiry = arguments.Is(2, "PERSIST"u8) ? Expiry.None : Expiry.Keep;
        return expiry.Kind == ExpiryKind.None ? 3 : 2;
    }
}

/// <summary>Sets all of the fields or none: FNX if none of them exists, FXX if all do. Answers 1 or 0.</summary>
internal sealed class HSetEx() : Operation(
    171, "hash", "HSETEX key [FNX|FXX] [" + ExpiryOption.Syntax + "|KEEPTTL] FIELDS numfields field value [field value ...]",
    "Sets fields with an expiry.", CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast, KeyPlaces.One)
{
    private protected override string EventName => "hset";

    public override string? Check(RequestArguments arguments)
    {
        var options = Options.Read(arguments, Name);
        return options.Error ?? FieldList.Read(arguments, options.End, 2, out _);
    }

    internal override void Run(ref Execution x)
    {
        var options = Options.Read(x.Arguments, Name);
        var first = options.End + 2;
        if (!x.TryAim<HashValue>(x[1], out var target, out var hash)) return;
        for (var i = first; i < x.Count && options.Wanted is { } wanted; i += 2)
        {
            if (hash.Find(x[i]).IsFound == wanted) continue;
            x.Reply.Integer(0);
            return;
        }

        var fields = x.Arguments.From(first);
        hash = hash.Put(fields);
        if (options.Expiry.Kind != ExpiryKind.Keep)
            hash = hash.Expire(fields, step: 2, options.Expiry.Kind == ExpiryKind.None ? Item.NoExpiry : options.Expiry.Resolve(x.Now));
        x.Write(target, hash, (x.Count - first) / 2);
        x.Event = "hexpire";
        if (options.Expiry.Kind is not (ExpiryKind.None or ExpiryKind.Keep)) x.AlsoTell(x[1], ItemType.Hash);
        x.Reply.Integer(1);
    }

    private struct Options
    {
        private bool _hasExpiry;

        /// <summary>True if all fields must exist, false if none may; null when it does not matter.</summary>
        public bool? Wanted { get; private set; }

        public Expiry Expiry { get; private set; }

        public string? Error { get; private set; }

        /// <summary>The place behind the options.</summary>
        public int End { get; private set; }

        public static Options Read(RequestArguments arguments, string command)
        {
            var options = new Options { End = 2 };
            while (options.Error is null && options.End < arguments.Count && options.TryReadOne(arguments, command))
            {
            }

            return options;
        }

        private bool TryReadOne(RequestArguments arguments, string command)
        {
            if (arguments.Is(End, "FNX"u8) || arguments.Is(End, "FXX"u8))
            {
                Error = Wanted is null ? null : Errors.Syntax;
                Wanted = arguments.Is(End++, "FXX"u8);
                return true;
            }

            var isOption = ExpiryOption.TryRead(arguments, End, command, out var expiry, out var error, isOfField: true);
            if (!isOption && !arguments.Is(End, "KEEPTTL"u8)) return false;
            Error = _hasExpiry ? Errors.Syntax : error;
            Expiry = isOption ? expiry : Expiry.Keep;
            End += isOption ? 2 : 1;
            _hasExpiry = true;
            return true;
        }
    }
}
