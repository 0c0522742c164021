using AkkaKv.Core.Access;
using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Executes the commands that a script calls, within the script's permissions and budget.</summary>
internal sealed class ScriptCalls
{
    public const string WrongNumberOfArguments = "ERR Wrong number of args calling Redis command from script";

    /// <summary>The fixed cost of a call in script steps, in addition to the command's own work.</summary>
    private const int StepsPerCall = 80;

    /// <summary>The cost of checking one argument of an invalid command, in script steps.</summary>
    private const int StepsPerArgument = 32;

    /// <summary>The comparisons of an ACL check that take as long as one script step.</summary>
    private const int ComparisonsPerStep = 2;

    /// <summary>The memory of one buffered event, without its key.</summary>
    private const int EventBytes = 64;

    private const int RetainedBytesMax = 256 * 1024;

    /// <summary>The strings among the arguments of a call must fit into one array with the numbers.</summary>
    private const int ArgumentBytesMax = int.MaxValue - (1024 * 1024);

    private readonly ReplyWriter _reply = RecordedReplies.NewCallWriter();
    private byte[] _data = new byte[256];
    private ArgumentRange[] _ranges = new ArgumentRange[16];
    private bool _onlyReads;

    /// <summary>The index of the declared key that was used last.</summary>
    private int _nextKey;

    public ScriptCalls() => (Slots, Shortage) = (new ScriptSlots(Context), new ScriptShortage(Context));

    public ScriptContext Context { get; } = new();

    public ScriptSlots Slots { get; }

    public ScriptShortage Shortage { get; }

    /// <summary>The <see cref="CommandBudget.HeldBytes"/> of the script's own command.</summary>
    public long HeldBytes { get; set; }

    /// <summary>Receives the script's own reply.</summary>
    public ReplyWriter? Output { get; set; }

    /// <summary>True after <c>redis.setresp(3)</c>.</summary>
    public bool IsResp3
    {
        get => _reply.IsResp3;
        set => _reply.IsResp3 = value;
    }

    /// <summary>The functions of the library that is being loaded; null at other times.</summary>
    public List<RegisteredFunction>? Registered { get; private set; }

    /// <summary>Runs a library, on a machine that has begun a run, and collects the functions that it registers.</summary>
    public LuaOutcome Register(LuaMachine machine, LuaScript library, out List<RegisteredFunction> functions)
    {
        functions = Registered = [];
        var outcome = machine.Run(library);
        Registered = null;
        return outcome;
    }

    /// <summary>Resets the state for the next script.</summary>
    /// <param name="onlyReads">True if the script must not write.</param>
    /// <param name="flags">The <see cref="FunctionFlags"/> of a script that may write.</param>
    public void Begin(bool onlyReads, int flags = 0)
    {
        _onlyReads = onlyReads;
        Shortage.Begin(onlyReads, flags);
        _nextKey = -1;
        IsResp3 = false;
        ReleaseBuffers();
    }

    /// <summary>Executes one command.</summary>
    /// <returns>The reply as a Lua value; an error is a table with the field <c>err</c>.</returns>
    public LuaValue Run(ref LuaCall call, out bool isError)
    {
        isError = true;
        if (Registered is not null) return ScriptReplies.Error(ref call, "ERR a library cannot call commands while it is loaded");
        if (call.Count == 0) return ScriptReplies.Error(ref call, "ERR Please specify at least one argument for this redis lib call");
        ReleaseBuffers();
        if (!TryTakeArguments(ref call, out var length))
            return ScriptReplies.Error(ref call, "ERR Lua redis lib command arguments must be strings or integers");

        _reply.LengthMax = Context.Apply is null ? call.StepsLeft * ScriptEngine.WorkPerStep : long.MaxValue;
        var arguments = new RequestArguments(_data, _ranges.AsSpan(0, call.Count));
        var command = Find(arguments);
        var work = 0L;
        ChargeLegacyAuthorization(call, length);
        if (Validate(call, command, arguments) is { } error)
        {
            _reply.Error(error);
        }
        else if (command is not Operation operation)
        {
            work = ((ConnectionCommand)command!).Run(arguments, Context, _reply);
        }
        else
        {
            if (operation.Is(CommandFlags.Write) && !Context.MayWriteAnyKey && !AreDeclared(ref call, operation.Keys, arguments))
            {
                call.Stop();
            }

            if (operation.Is(CommandFlags.Write)) Shortage.OnWrite(operation);
            if (operation.Is(CommandFlags.ReadOnly)) Context.Observer?.OnRead(operation, arguments);
            Context.WorkLeft = call.StepsLeft * ScriptEngine.WorkPerStep;
            Context.HeldBytes = HeldBytes + length;
            var x = new Execution(Context, operation, arguments, _reply);
            operation.RunAt(Context.Features, ref x);
            work = x.Budget.Work;
            if (x.Budget.IsRefused || _reply.IsTooLong) Abort(ref call);
        }

        if (Context.Apply is { } log)
        {
            // Messages are buffered until the entry has been applied. From level 7 the notifier bounds keyspace events by itself.
            if (command?.Is(CommandFlags.PubSub) == true) log.Databases.UndoLog.Reserve(EventBytes + length);
            else if (command?.Is(CommandFlags.Write) == true && !log.Features.ChargesTemporaryMemory)
                log.Databases.UndoLog.Reserve(EventBytes + arguments[Math.Min(1, call.Count - 1)].Length);
            if (log.LargeBudget is { } large && (large.IsOutOfMemory = large.WouldExceedMemory(_reply.Length))) Abort(ref call);
        }

        call.Work(StepsPerCall + (work / ScriptEngine.WorkPerStep));
        var reply = _reply.Written.Length == _reply.Length ? _reply.Written.Span : RecordedReplies.Take(_reply).Span;
        isError = reply[0] == '-';
        return ScriptReplies.Read(ref call, ref reply);
    }

    /// <summary>Returns whether the script's user has permission for a command; null if the command does not exist.</summary>
    public bool? IsPermitted(ref LuaCall call)
    {
        if (call.Count == 0 || !TryTakeArguments(ref call, out var length)) return null;
        var arguments = new RequestArguments(_data, _ranges.AsSpan(0, call.Count));
        if (Find(arguments) is not { } command || (command is ConnectionCommand && command.Is(CommandFlags.NoScript))) return null;
        if (Context.Caller is not { } caller) return true;
        ChargeLegacyAuthorization(call, length);
        return FindDenial(call, caller, command, arguments) is null;
    }

    private void ReleaseBuffers()
    {
        _reply.Clear();
        if (_data.Length > RetainedBytesMax) _data = new byte[256];
    }

    /// <summary>Ends the script as one that has run out of steps, which it cannot catch.</summary>
    private static void Abort(ref LuaCall call) => call.Work(call.StepsLeft + 1);

    /// <summary>Finds a command. One above the cluster's feature level is unknown on every server (rule R22).</summary>
    private CommandSpec? Find(RequestArguments arguments) =>
        OperationTable.Find(arguments) is { } operation && operation.Level <= Context.ClusterFeatures.Level
            ? operation
            : ConnectionCommand.Find(arguments, Context.ClusterFeatures);

    /// <summary>A script cannot read the change stream, and a command on an index checks its own reach.</summary>
    private string? FindDenial(in LuaCall call, User caller, CommandSpec command, RequestArguments arguments)
    {
        var denial = caller.Authorize(command, command.ToAuthorize(Context.Features, arguments), reach: null, out var comparisons);
        if (Context.Features.ChargesAllWork) call.Work(comparisons / ComparisonsPerStep);
        return denial?.ToError(caller.Name);
    }

    /// <summary>Below level 8 a check is charged by an estimate, which misses command rules and patterns that backtrack.</summary>
    private void ChargeLegacyAuthorization(in LuaCall call, int argumentBytes)
    {
        if (Context.Caller is { } caller && !Context.Features.ChargesAllWork) call.Work((long)argumentBytes / 16 * caller.KeyPatternCount);
    }

    private string? Validate(in LuaCall call, CommandSpec? command, RequestArguments arguments)
    {
        if (command is null) return "ERR Unknown Redis command called from script";
        if (command.Is(CommandFlags.Internal | CommandFlags.Composed | CommandFlags.NoScript))
            return "ERR This Redis command is not allowed from script";
        if (!command.Accepts(arguments.Count)) return WrongNumberOfArguments;
        if (Context.Caller is { } caller && FindDenial(call, caller, command, arguments) is { } denial) return denial;
        if (_onlyReads && command.Is(CommandFlags.Write | CommandFlags.PubSub))
            return "ERR Write commands are not allowed from read-only scripts.";
        if (Slots.Check(command, arguments) is { } foreign) return foreign;
        if (command is not Operation operation) return ((ConnectionCommand)command).Validate(arguments);

        if (Shortage.Check(operation) is { } refusal) return refusal;
        var valueBytesMax = Context.Features.KeepsScriptsWhole ? Context.ValueBytesMax : Context.ValueLimit.Bytes ?? Limits.ValueBytesMax;
        var error = operation.Validate(arguments, Limits.KeyBytesMax, valueBytesMax, Context.Features);

        // A command that runs pays for its arguments itself.
        if (error is not null && Context.Features.ChargesAllWork) call.Work((long)StepsPerArgument * arguments.Count);
        return error;
    }

    /// <summary>Returns true if a command accesses only keys that the script declares.</summary>
    private bool AreDeclared(ref LuaCall call, KeySpec keys, RequestArguments arguments)
    {
        var isDeclared = !keys.IsWholeStore;
        var last = keys.LastIn(arguments);
        for (var i = keys.FirstIn(arguments); i <= last && isDeclared; i += keys.Step) isDeclared = IsDeclared(ref call, arguments[i]);
        var target = keys.DestinationIn(arguments);
        return isDeclared && (target == 0 || IsDeclared(ref call, arguments[target]));
    }

    private bool IsDeclared(ref LuaCall call, ReadOnlySpan<byte> key)
    {
        // Most scripts use their keys in order, so the first comparison matches.
        for (var tries = 0; tries < Context.Keys.Count; tries++)
        {
            _nextKey = _nextKey + 1 < Context.Keys.Count ? _nextKey + 1 : 0;
            var declared = Context.Keys[_nextKey].Span;
            if (declared.SequenceEqual(key)) return true;
            call.Work(Context.Features.ChargesAllWork && declared.Length == key.Length ? 1 + (key.Length / 64) : 1);
        }

        return false;
    }

    /// <summary>Copies the arguments and formats numbers. Returns false for any other type.</summary>
    private bool TryTakeArguments(ref LuaCall call, out int length)
    {
        length = 0;

        // One long string can be many of the arguments, so their total is checked before they are copied.
        var (textBytes, numbers) = (0L, 0);
        for (var i = 0; i < call.Count; i++)
        {
            if (call[i].TryGetString(out var text)) textBytes += text.Length;
            else if (call[i].Type == LuaType.Number) numbers++;
            else return false;
        }

        if (textBytes / 16 > call.StepsLeft) Abort(ref call);
        if (Context.Apply is { } log && textBytes > Math.Min(ArgumentBytesMax, CommandBudget.HeapLeftIn(log) - HeldBytes))
        {
            log.LargeBudget?.IsOutOfMemory = true;
            Abort(ref call);
        }

        var bytesMax = checked((int)textBytes + (numbers * RespDouble.CharsMax));
        if (_data.Length < bytesMax) _data = new byte[Math.Max(bytesMax, Math.Min(2 * _data.Length, RetainedBytesMax))];
        if (_ranges.Length < call.Count) Array.Resize(ref _ranges, Math.Max(call.Count, 2 * _ranges.Length));
        for (var i = 0; i < call.Count; i++)
        {
            var value = call[i];
            var isText = value.TryGetString(out var text);
            var size = isText ? text!.Length : RespDouble.CharsMax;
            if (isText) text!.Span.CopyTo(_data.AsSpan(length));
            else if (value.TryGetNumber(out var number) && !double.IsNaN(number))
                size = DoubleText.Format(number, Context.Features, _data.AsSpan(length)).Length;
            else size = Write("nan"u8, length);
            _ranges[i] = new ArgumentRange(length, size);
            length += size;
        }

        call.Work(length / 16);
        return true;
    }

    private int Write(ReadOnlySpan<byte> text, int at)
    {
        text.CopyTo(_data.AsSpan(at));
        return text.Length;
    }
}
