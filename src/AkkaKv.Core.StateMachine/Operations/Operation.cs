using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Core.State;
using AkkaKv.Core.State.Collections;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>
/// A command on the data. One class declares, validates and executes it, and a <see cref="Module"/> lists that class. Its result
/// depends only on its arguments, the data, and the index and timestamp of its entry, so every replica computes the same.
/// </summary>
internal abstract class Operation : CommandSpec
{
    /// <summary>The index of the first field or member in a request without options; 0 if there is none.</summary>
    private readonly int _elementIndex;

    /// <summary>The data type of the command's group; null for a command that works on any key, or on none.</summary>
    private readonly DataType? _type;

    private readonly bool _readsContents;
    private readonly bool _isRemoval;

    /// <summary>The behaviour of this command below level 3; null if it is the same at every level.</summary>
    private LegacyCommand? _legacy;

    /// <summary>The syntax of this command below level 6; null if it is the same at every level.</summary>
    private ILegacySpelling? _legacySpelling;

    /// <param name="code">Identifies the command in logs and on the wire. It is never changed or reused.</param>
    private protected Operation(int code, string group, string line, string summary, CommandFlags flags, KeySpec keys)
        : base(group, line, summary, flags, keys)
    {
        Code = checked((ushort)code);
        _type = DataTypeTable.FindGroup(group)?.Type;
        _readsContents = group is not ("generic" or "server");
        _isRemoval = MemoryDemand.IsRemoval(Name);
        _elementIndex = Math.Max(0, RequiredTokensOf(line).FindIndex(static token => token is "field" or "member"));
    }

    public ushort Code { get; }

    /// <summary>
    /// The feature level that introduced the command. The command is refused until all servers support that level, because an older server
    /// could not apply it (rule R22).
    /// </summary>
    public virtual int Level => _type?.Level ?? FeatureLevel.Initial;

    /// <summary>The default keyspace event of the command's writes. <see cref="Execution.Event"/> overrides it.</summary>
    internal KeyEvent Event => new(EventName, EventKind);

    /// <summary>True if the command checks permissions while it runs, so that the log must name a restricted user with it.</summary>
    public virtual bool NeedsCaller => false;

    /// <summary>True if the command, or one that it calls, may have to bring derived state up to date (rule R34).</summary>
    internal virtual bool MayUseDerivedState => Is(CommandFlags.Script);

    /// <summary>True if the command may read other values than those of the keys that it names in its own database.</summary>
    internal virtual bool ReadsUnnamedValues => Keys.IsWholeStore || Keys.IsIncomplete || MayUseDerivedState || Is(CommandFlags.Staging);

    /// <summary>True if the command changes a collection only at its ends, so that repeating it copies no further pages.</summary>
    internal virtual bool WritesAtEnds => false;

    /// <summary>True for a write that cannot grow the data. That decides how it is applied, see <see cref="MemoryDemand"/>.</summary>
    internal virtual bool OnlyRemoves => _isRemoval;

    public bool IsInternal => Is(CommandFlags.Internal);

    /// <summary>Redis's name for the event, if it is not the command's name.</summary>
    private protected virtual string EventName => Name.Replace('|', '-');

    /// <summary>The class of the event, if it is not <see cref="EventsOfGroup"/>.</summary>
    private protected virtual KeyEvents EventKind => EventsOfGroup;

    internal KeyEvents EventsOfGroup => _type?.Events ?? KeyEvents.Generic;

    /// <summary>
    /// Returns the error for an invalid request; otherwise null. A valid request can be applied to any state. The origin validates before
    /// it submits, and the leader again before it logs.
    /// </summary>
    /// <param name="arguments">The arguments; the name is ignored.</param>
    /// <param name="keyBytesMax">The key size limit.</param>
    /// <param name="valueBytesMax">The size limit of other arguments.</param>
    public string? Validate(RequestArguments arguments, int keyBytesMax, int valueBytesMax, Features features) =>
        ValidateShape(arguments, keyBytesMax, valueBytesMax, features) ?? CheckAt(features, arguments);

    /// <summary>
    /// Validates arity and sizes. These errors abort a transaction while it is queued; the other errors of <see cref="Validate"/> become
    /// replies of EXEC.
    /// </summary>
    public string? ValidateShape(RequestArguments arguments, int keyBytesMax, int valueBytesMax, Features features)
    {
        if (!Accepts(arguments.Count)) return Errors.WrongNumberOfArguments(Name);

        var isLegacy = !features.HasLargeCommands;
        var isBounded = isLegacy || (!features.HasConfigurableLimits && Is(CommandFlags.Blocking));
        if (isBounded && arguments.Count > ArgumentsMax && WritesElements)
            return LegacyErrors.TooManyArguments(ArgumentsMax);
        var key = Keys.FirstIn(arguments);
        var last = Keys.LastIn(arguments);
        var destination = Keys.DestinationIn(arguments);
        if (isLegacy && last > Limits.KeyArgumentsMax && Is(CommandFlags.Write) && !Is(CommandFlags.Composed))
            return LegacyErrors.TooManyArguments(Limits.KeyArgumentsMax);

        for (var i = 1; i < arguments.Count; i++)
        {
            var isListed = i == key && i <= last;
            if (isListed) key += Keys.Step;
            var isKey = isListed || i == destination;
            var bytesMax = isKey ? keyBytesMax : valueBytesMax;
            if (arguments[i].Length > bytesMax) return Errors.TooLong(isKey ? "key" : "value", bytesMax);
            if (isKey && arguments[i].SequenceEqual(ChangeLogKey.Name) && Is(CommandFlags.Write))
                return ChangeLogKey.ReadOnlyError(features);
        }

        return null;
    }

    /// <summary>
    /// Returns true if this request changes nothing and need not go through the log, even if other requests of the command do.
    /// </summary>
    public virtual bool IsReadOnly(RequestArguments arguments) => Is(CommandFlags.ReadOnly);

    /// <summary>Returns true if a read may take 100 ms or more because of its arguments, however small the data is.</summary>
    public virtual bool IsExpensiveRead(RequestArguments arguments) => Is(CommandFlags.IteratesKeys);

    /// <summary>True for a read of derived state or of a local cache. A read-only transaction with one is pinned (rule R21).</summary>
    public virtual bool IsQuery => false;

    /// <summary>
    /// True if a read counts as an access to its keys for eviction. Commands that inspect keys and not their contents do not.
    /// </summary>
    internal virtual bool CountsAsAccess => _readsContents;

    /// <summary>Returns true if a valid request reads no value of its keys, so that cold ones need not be loaded (rule R38).</summary>
    internal virtual bool IgnoresValues(RequestArguments arguments) => false;

    /// <summary>Like <see cref="IgnoresValues"/>, for one key of a command in the log. The item may be a stub.</summary>
    internal virtual bool IgnoresValueOf(Item item, RequestArguments arguments, Features features) => IgnoresValues(arguments);

    internal virtual ValueUse ValueUse => ValueUse.All;

    /// <summary>Returns the feature level that a valid request needs.</summary>
    internal virtual int LevelOf(RequestArguments arguments) => Level;

    /// <summary>Returns the commands that a request with a valid arity wraps.</summary>
    /// <param name="reader">See <see cref="InnerCommands"/>.</param>
    internal InnerCommands InnerCommandsOf(RequestArguments arguments, OperationReader? reader = null) =>
        new(EncodedInnerCommands(arguments), reader);

    /// <summary>Returns how many numbers in <see cref="Outcomes"/> follow that of a valid request, for the commands in it.</summary>
    internal virtual int InnerNumbersOf(RequestArguments arguments) => 0;

    private protected virtual ReadOnlySpan<byte> EncodedInnerCommands(RequestArguments arguments) => default;

    /// <summary>Estimates how many elements of a large collection a valid request reads. The default is all of them.</summary>
    internal virtual long ElementsIn(RequestArguments arguments, CollectionItem collection) => collection.Elements.Count;

    /// <summary>
    /// Returns the sort prefix (see <see cref="Child.OrderOf"/>) of the element that a request will probably access, for the
    /// <see cref="Prefetcher"/>; null if that is not cheap to compute. Only the arity has been validated.
    /// </summary>
    internal virtual ulong? OrderIn(RequestArguments arguments) =>
        _elementIndex > 0 && arguments[_elementIndex].Length <= NameTree.StackBufferBytes
            ? NameTree.OrderOf(arguments[_elementIndex])
            : null;

    /// <summary>
    /// Returns the score that a request will probably access, for the <see cref="Prefetcher"/>. See <see cref="SortedSetValue.NumberOf"/>.
    /// </summary>
    internal virtual ulong? ScoreIn(RequestArguments arguments) => null;

    /// <summary>Opens the derived state that a valid request reads outside the log; null if it reads none.</summary>
    internal virtual IDerivedView? OpenDerived(KeyValueState state, RequestArguments arguments) => null;

    /// <summary>Executes a single-key read. If the value changes meanwhile, the caller discards the reply and calls again.</summary>
    /// <returns>The work done, see <see cref="Limits.ElementWorkBytes"/>; more than an inline read may do if it is over budget.</returns>
    public long Read(RequestArguments arguments, Item? item, ReplyWriter reply, in ReadEnvironment environment)
    {
        var x = new Execution(new ReadContext(environment, item) { CountsAsAccess = CountsAsAccessIn(environment) }, arguments, reply);
        Run(ref x);
        return WorkOfRead(x);
    }

    /// <summary>
    /// Executes a single-key read inline. Returns false, and the reply must be discarded, if the estimate of
    /// <see cref="ReadSet.CanRunInline"/> was wrong: a pattern can be costly, and a few elements can be long.
    /// </summary>
    public bool TryReadInline(RequestArguments arguments, Item? item, ReplyWriter reply, in ReadEnvironment environment, out long work)
    {
        if (item is not CollectionItem)
        {
            work = Read(arguments, item, reply, environment);
            return true;
        }

        var begin = reply.Length;
        work = Read(arguments, item, reply, environment.Inline);
        return ReadSet.FitsInlineBudget(work, reply.Length - begin);
    }

    /// <summary>
    /// Executes a read over its read set. A script that must go through the log reports more work than an inline read may do.
    /// </summary>
    public long Read(RequestArguments arguments, ReadSet readSet, ReplyWriter reply, in ReadEnvironment environment)
    {
        var x = new Execution(new ReadContext(environment, readSet) { CountsAsAccess = CountsAsAccessIn(environment) }, arguments, reply);
        Run(ref x);
        return WorkOfRead(x);
    }

    /// <summary>Executes a read over pinned items. If it exceeds a limit, the reply is an error that names it.</summary>
    public ExceededLimit ReadPinned(RequestArguments arguments, ReadSet readSet, ReplyWriter reply, in ReadEnvironment environment)
    {
        var begin = reply.Length;
        var inputs = environment with { Reader = readSet.Reader };
        var x = new Execution(new ReadContext(inputs, readSet) { CountsAsAccess = CountsAsAccessIn(inputs) }, arguments, reply);
        try
        {
            readSet.Run(this, ref x);
        }
        catch (InsufficientMemoryException) when (readSet.View?.IsAbandoned == true)
        {
            // The budget replaces the reply by an error.
        }

        return x.Budget.CompleteRead(begin);
    }

    private static long WorkOfRead(in Execution x) =>
        x.Budget.EndRead() || x.IsDeferred ? ReadSet.InlineWorkMax + 1 : x.Budget.Work - x.Reply.Length;

    internal bool CountsAsAccessIn(in ReadEnvironment environment) => CountsAsAccess && (!environment.NoTouch || IgnoresNoTouch);

    /// <summary>True if a read counts as an access even under CLIENT NO-TOUCH.</summary>
    private protected virtual bool IgnoresNoTouch => false;

    /// <summary>The most arguments of an ordinary command that writes a collection.</summary>
    private protected virtual int ArgumentsMax => Limits.CollectionArgumentsMax;

    /// <summary>
    /// Executes a read inline. If it exceeds the budget, the items are pinned for the thread pool and the result is false.
    /// </summary>
    public bool TryReadInline(
        RequestArguments arguments, ReadSet readSet, ReplyWriter reply, in ReadEnvironment environment, out long work)
    {
        work = Read(arguments, readSet, reply, environment with { WorkBytesMax = ReadSet.InlineWorkMax });
        if (work <= ReadSet.InlineWorkMax) return true;
        readSet.Pin();
        return false;
    }

    /// <summary>
    /// Validates what does not depend on the data, such as options, numbers and times. Returns the error, or null. Other code calls
    /// <see cref="CheckAt"/>, which a command overrides instead if its syntax depends on the feature level.
    /// </summary>
    /// <param name="arguments">At least as many as the arity requires.</param>
    protected virtual string? Check(RequestArguments arguments) => null;

    /// <summary>Runs <see cref="Check"/> for a <see cref="LegacyCommand"/>, which derives its own errors from the corrected ones.</summary>
    internal string? CheckAsCorrected(RequestArguments arguments) => Check(arguments);

    /// <summary>
    /// Executes the command and writes exactly one reply. It must not throw on any request that <see cref="Check"/> accepts.
    /// </summary>
    internal abstract void Run(ref Execution x);

    /// <summary>Runs <see cref="Check"/> by the features of a level.</summary>
    internal virtual string? CheckAt(Features features, RequestArguments arguments) =>
        CheckSpelling(features, arguments)
        ?? (_legacy is not null && !features.HasCorrectedCommands ? _legacy.Check(this, arguments) : Check(arguments));

    /// <inheritdoc cref="ILegacySpelling.Check"/>
    private protected string? CheckSpelling(Features features, RequestArguments arguments) =>
        features.AcceptsAllSpellings ? null : _legacySpelling?.Check(this, features, arguments);

    public sealed override RequestArguments ToAuthorize(Features features, RequestArguments arguments) =>
        features.AcceptsAllSpellings || _legacySpelling is null ? arguments : _legacySpelling.ToAuthorize(this, arguments);

    /// <summary>Gives the command its behaviour at earlier feature levels. Its module calls this once, before any use.</summary>
    internal void SetLegacy(LegacyCommand? command, ILegacySpelling spelling)
    {
        Invariant.Holds(_legacySpelling is null);
        (_legacy, _legacySpelling) = (command, spelling);
    }

    /// <summary>Runs a request that has passed <see cref="CheckAt"/> for the same level, by the features of that level.</summary>
    internal void RunAt(Features features, ref Execution x)
    {
        if (x.IsInLog) x.Budget.BeginCommand(this);
        if (_legacy is not null && !features.HasCorrectedCommands) _legacy.Run(this, ref x);
        else if (x.Count > Limits.DeliveriesMax && features.HasLargeCommands && HasTooManyArguments(x)) x.Budget.RefuseAsTooLarge();
        else if (x.IsInLog && x.Log.Loads.AppliesTo(x.Keyspace.Table)) x.Log.Loads.Run(this, ref x);
        else Run(ref x);
        x.Budget.EndCommand();
        if (x.IsInLog && x.Log.Databases.Observers.OnCommand is { } observer && !x.Budget.IsRefused)
            observer(this, x.Arguments, x.Keyspace.Table);
        if (x.IsInLog && x.Log.Databases.Derived.TakeCharges() is > 0 and var elements) x.Budget.ChargeElements(elements);
        if (x.IsInLog && features.ChargesAllWork && !IsInternal) x.Budget.ChargeBytes(WorkOfArguments(x.Arguments));
    }

    /// <summary>
    /// Each argument is parsed or looked up, even if it changes nothing. A lookup copies a long field or member, for which only a command
    /// that stores it has paid.
    /// </summary>
    private long WorkOfArguments(RequestArguments arguments)
    {
        const int FreeArguments = 8, WorkOfArgument = 4 * Limits.ElementWorkBytes;
        var work = (long)WorkOfArgument * Math.Max(0, arguments.Count - FreeArguments);
        if (_elementIndex == 0 || Is(CommandFlags.DenyOutOfMemory)) return work;
        for (var i = _elementIndex; i < arguments.Count; i++)
        {
            if (arguments[i].Length > Limits.ElementWriteBytes) work += arguments[i].Length;
        }

        return work;
    }

    /// <summary>The servers' own commands are never refused: their senders limit them, and cannot resubmit them as large ones.</summary>
    private bool HasTooManyArguments(in Execution x) =>
        !IsInternal && x.Count > x.Budget.Scaled(WritesElements ? ArgumentsMax : Limits.KeyArgumentsMax + 1);

    /// <summary>
    /// Runs a request of a log entry. It may have been validated before the level was raised, so a corrected command checks it again.
    /// Levels 3 to 5 were released together, and share that check.
    /// </summary>
    internal void Apply(ref Execution x)
    {
        var features = x.Features;
        var error = _legacy is { MayAcceptMore: true } && features.HasCorrectedCommands
            ? CheckAt(Features.At(Math.Max(features.Level, FeatureLevel.V5)), x.Arguments)
            : null;
        if (error is null) RunAt(features, ref x);
        else x.Reply.Error(error);
    }

    private bool WritesElements => Is(CommandFlags.Write) && _type is CollectionType;
}
