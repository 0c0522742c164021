using System.Globalization;
using AkkaKv.Core.Operations.Keys;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.Operations.Streams;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// A command on the data: declared, checked and carried out in one class, which <see cref="OperationTable"/> finds by itself. It is
/// decided by nothing but its arguments, the map, and the index and stamp of its entry, so every replica does the same.
/// </summary>
public abstract class Operation : Declaration
{
    /// <summary>Where the first field or member stands in a request without options; 0 if it names none.</summary>
    private readonly int _nameAt;

    /// <summary>The behaviour of this command below level 3; null if it is the same at every level.</summary>
    private readonly LegacyCommand? _legacy;

    /// <param name="code">Stands for it in the log, on disk and on the wire: never changed and never used again.</param>
    private protected Operation(int code, string group, string line, string summary, CommandFlags flags, KeyPlaces keys)
        : base(group, line, summary, flags, keys)
    {
        Code = checked((ushort)code);
        _legacy = LegacyCommand.For(Name);
        _nameAt = Math.Max(0, RequiredWordsOf(line).FindIndex(static word => word is "field" or "member"));
    }

    public ushort Code { get; }

    /// <summary>
    /// The feature level since which it exists: one more than that of the last release. Servers that do not know it must not find it in
    /// their log, so it is refused until all of them do (rule R22).
    /// </summary>
    public virtual int Level => FeatureLevel.Initial;

    /// <summary>What listeners are told when it writes to a key; <see cref="Execution.Event"/> may say it better.</summary>
    internal KeyEvent Event => new(EventName, EventKind);

    public bool IsInternal => Is(CommandFlags.Internal);

    /// <summary>Redis's name for what it does to a key, where that is not its own.</summary>
    private protected virtual string EventName => Name.Replace('|', '-');

    /// <summary>What listeners are to take it for, if that is not what <see cref="EventsOfGroup"/> says.</summary>
    private protected virtual KeyEvents EventKind => EventsOfGroup;

    internal KeyEvents EventsOfGroup => Group switch
    {
        "string" or "bitmap" or "hyperloglog" => KeyEvents.String,
        "list" => KeyEvents.List,
        "set" => KeyEvents.Set,
        "hash" => KeyEvents.Hash,
        "sorted-set" or "geo" => KeyEvents.SortedSet,
        "stream" => KeyEvents.Stream,
        _ => KeyEvents.Generic,
    };

    /// <summary>
    /// Why a request cannot be tried, in the words for the client; null when it can. What passes can be applied whatever the map holds:
    /// the origin asks before it submits, and the leader once more before anything enters the log.
    /// </summary>
    /// <param name="arguments">The arguments; the name does not matter.</param>
    /// <param name="keyBytesMax">Longest key allowed.</param>
    /// <param name="valueBytesMax">Longest argument allowed beside keys.</param>
    /// <param name="level">The feature level whose rules apply.</param>
    public string? Objection(RequestArguments arguments, int keyBytesMax, int valueBytesMax, int level = FeatureLevel.Current) =>
        Misfit(arguments, keyBytesMax, valueBytesMax) ?? CheckAt(level, arguments);

    /// <summary>The part of <see cref="Objection"/> that keeps a command out of a transaction: the rest becomes its reply there.</summary>
    public string? Misfit(RequestArguments arguments, int keyBytesMax, int valueBytesMax)
    {
        if (!Accepts(arguments.Count)) return Errors.WrongNumberOfArguments(Name);
        if (arguments.Count > ArgumentsMax && WritesElements) return TooMany(ArgumentsMax);
        var key = Keys.FirstIn(arguments);
        var last = Keys.LastIn(arguments);
        var target = Keys.TargetIn(arguments);
        if (last > Limits.KeyArgumentsMax && Is(CommandFlags.Write) && !Is(CommandFlags.Composed)) return TooMany(Limits.KeyArgumentsMax);
        for (var i = 1; i < arguments.Count; i++)
        {
            var isListed = i == key && i <= last;
            if (isListed) key += Keys.Step;
            var isKey = isListed || i == target;
            var bytesMax = isKey ? keyBytesMax : valueBytesMax;
            if (arguments[i].Length > bytesMax) return Errors.TooLong(isKey ? "key" : "value", bytesMax);
            if (isKey && arguments[i].SequenceEqual(ChangeLog.Name) && Is(CommandFlags.Write)) return ChangeLog.NotWritten;
        }

        return null;
    }

    /// <summary>True for a request that changes nothing although others of this command do: it need not go through the log.</summary>
    public virtual bool OnlyReads(RequestArguments arguments) => Is(CommandFlags.ReadOnly);

    /// <summary>
    /// True for a read that may take a tenth of a second or more by what the client asks for, however little there is to look at.
    /// </summary>
    public virtual bool AsksForMuch(RequestArguments arguments) => Is(CommandFlags.Walks);

    /// <summary>
    /// True for a read that counts as a use of its keys, so that others make room before them: not for what asks about keys instead of what
    /// they hold.
    /// </summary>
    internal virtual bool IsUse => Group is not ("generic" or "server");

    /// <summary>How many elements of a large collection a good request looks at, if that is quickly said: all of them otherwise.</summary>
    internal virtual long ElementsIn(RequestArguments arguments, CollectionItem collection) => collection.Elements.Count;

    /// <summary>
    /// Where in its collection a request will probably look, for the <see cref="Prefetcher"/>: the first bytes of that element's key, see
    /// <see cref="Child.OrderOf"/>. Null if that is not quickly said. Nothing of the arguments is checked yet but their number.
    /// </summary>
    internal virtual ulong? OrderIn(RequestArguments arguments) =>
        _nameAt > 0 && arguments[_nameAt].Length <= Names.RoomBytes ? Names.OrderOf(arguments[_nameAt]) : null;

    /// <summary>The same for the order of a sorted set: a score, see <see cref="SortedSetValue.NumberOf"/>.</summary>
    internal virtual ulong? ScoreIn(RequestArguments arguments) => null;

    /// <summary>
    /// Answers a request of one key that only reads. May run again when the value changed meanwhile: the caller takes back what it wrote.
    /// </summary>
    /// <returns>What it looked at, as <see cref="Limits.ElementWorkBytes"/> counts it.</returns>
    public long Read(RequestArguments arguments, Item? item, ReplyWriter reply, in Circumstances circumstances)
    {
        var x = new Execution(arguments, reply, circumstances, item, null) { IsUse = IsUseIn(circumstances) };
        Run(ref x);
        return x.Work - reply.Length;
    }

    /// <summary>
    /// The same for what looks quick (<see cref="Findings.IsQuickFor"/>). False when it is not: a pattern may have many stars, and of many
    /// short elements a few may be long. Then what it wrote does not count.
    /// </summary>
    public bool TryReadQuickly(RequestArguments arguments, Item? item, ReplyWriter reply, in Circumstances circumstances, out long work)
    {
        var isCollection = item is CollectionItem;
        var begin = reply.Length;
        work = Read(arguments, item, reply, isCollection ? circumstances.Quickly : circumstances);
        return !isCollection || Findings.WasQuick(work, reply.Length - begin);
    }

    /// <summary>
    /// The same for any request that only reads, from what was found for it. A script that belongs into the log after all is no quick one.
    /// </summary>
    public long Read(RequestArguments arguments, Findings findings, ReplyWriter reply, in Circumstances circumstances)
    {
        var x = new Execution(arguments, reply, circumstances, null, findings) { IsUse = IsUseIn(circumstances) };
        Run(ref x);
        return x.IsPutOff ? Findings.QuickWorkMax + 1 : x.Work - reply.Length;
    }

    /// <summary>TOUCH always is one: it says nothing else.</summary>
    private bool IsUseIn(in Circumstances circumstances) => IsUse && (!circumstances.IsGlance || this is Touch);

    /// <summary>The most arguments that it may have if it changes a collection.</summary>
    private protected virtual int ArgumentsMax => Limits.CollectionArgumentsMax;

    /// <summary>The same for what looks quick. False when it is not: then the rest can be done elsewhere.</summary>
    public bool TryReadQuickly(
        RequestArguments arguments, Findings findings, ReplyWriter reply, in Circumstances circumstances, out long work)
    {
        work = Read(arguments, findings, reply, circumstances with { WorkBytesMax = Findings.QuickWorkMax });
        if (work <= Findings.QuickWorkMax) return true;
        findings.Keep();
        return false;
    }

    /// <summary>Checks what can be known without the data: options, numbers, times.</summary>
    /// <param name="arguments">As many as the declaration asks for, or more.</param>
    public virtual string? Check(RequestArguments arguments) => null;

    /// <summary>Acts and writes its one reply. It does not throw on anything that <see cref="Check"/> lets pass.</summary>
    internal abstract void Run(ref Execution x);

    /// <summary>Runs <see cref="Check"/> by the rules of a feature level.</summary>
    internal virtual string? CheckAt(int level, RequestArguments arguments) =>
        _legacy is not null && level < FeatureLevel.V3 ? _legacy.Check(this, arguments) : Check(arguments);

    /// <summary>Runs a request that has passed <see cref="CheckAt"/> for the same level, by the rules of that level.</summary>
    internal void RunAt(int level, ref Execution x)
    {
        if (_legacy is not null && level < FeatureLevel.V3) _legacy.Run(this, ref x);
        else Run(ref x);
    }

    /// <summary>
    /// Runs a request of a log entry. It may have been validated before the level was raised, so a corrected command checks it again.
    /// </summary>
    internal void Apply(ref Execution x)
    {
        if (_legacy is { MayAcceptMore: true } && !x.IsLegacy && Check(x.Arguments) is { } error) x.Reply.Error(error);
        else RunAt(x.RulesLevel, ref x);
    }

    private bool WritesElements =>
        Is(CommandFlags.Write) && Group is ("hash" or "list" or "set" or "sorted-set" or "geo" or "stream");

    private protected static string TooMany(int max) =>
        string.Create(CultureInfo.InvariantCulture, $"ERR more than the {max} arguments allowed here: others would have to wait");
}
