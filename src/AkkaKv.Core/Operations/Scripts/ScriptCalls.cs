using AkkaKv.Lua;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Carries out the commands of a script: the same operations as those of clients, within what the script may do.</summary>
internal sealed class ScriptCalls
{
    public const string WrongNumberOfArguments = "ERR Wrong number of args calling Redis command from script";

    /// <summary>What a command takes in steps of the script, beside what it counts itself.</summary>
    private const int StepsOfCall = 80;

    private const int BytesKept = 64 * 1024;

    private readonly ReplyWriter _reply = ReplyRun.NewWriterOfOne();
    private byte[] _data = new byte[256];
    private ArgumentRange[] _places = new ArgumentRange[16];
    private bool _onlyReads;

    /// <summary>Which of the script's keys was used last.</summary>
    private int _nextKey;

    public ScriptLoan Loan { get; } = new();

    /// <summary>Where the reply of the script goes.</summary>
    public ReplyWriter? Answer { get; set; }

    /// <summary>The script wants replies of RESP3.</summary>
    public bool IsResp3
    {
        get => _reply.IsResp3;
        set => _reply.IsResp3 = value;
    }

    /// <summary>The functions of the library that is being made; null when none is.</summary>
    public List<RegisteredFunction>? Registered { get; private set; }

    /// <summary>Makes a library in a run that was begun.</summary>
    public LuaOutcome Register(LuaMachine machine, LuaScript library, out List<RegisteredFunction> functions)
    {
        functions = Registered = [];
        var outcome = machine.Run(library);
        Registered = null;
        return outcome;
    }

    /// <summary>The next script begins.</summary>
    /// <param name="onlyReads">It must not write.</param>
    public void Begin(bool onlyReads)
    {
        _onlyReads = onlyReads;
        _nextKey = -1;
        IsResp3 = false;
        if (_data.Length > BytesKept) _data = new byte[256];
        if (_places.Length > BytesKept) _places = new ArgumentRange[16];
    }

    /// <summary>Carries out one command.</summary>
    /// <returns>Its reply as scripts see it; that of an error is a table with <c>err</c>.</returns>
    public LuaValue Run(ref LuaCall call, out bool isError)
    {
        isError = true;
        if (Registered is not null) return ScriptReplies.Error(ref call, "ERR a library cannot call commands while it is loaded");
        if (call.Count == 0) return ScriptReplies.Error(ref call, "ERR Please specify at least one argument for this redis lib call");
        if (!TryTakeArguments(ref call, out var length))
            return ScriptReplies.Error(ref call, "ERR Lua redis lib command arguments must be strings or integers");

        _reply.Clear();
        var arguments = new RequestArguments(_data, _places.AsSpan(0, call.Count));
        var command = Find(arguments);
        var work = 0L;
        if (Loan.Caller is { } caller) call.Work((long)length / 16 * caller.KeyPatterns);
        if (Objection(command, arguments) is { } objection)
        {
            _reply.Error(objection);
        }
        else if (command is not Operation operation)
        {
            work = ((ConnectionCommand)command!).Run(arguments, Loan, _reply);
        }
        else
        {
            if (operation.Is(CommandFlags.Write) && !Loan.MayWriteAnyKey && !AreNamed(ref call, operation.Keys, arguments)) call.Stop();
            if (operation.Is(CommandFlags.ReadOnly)) Loan.Observer?.OnRead(operation, arguments);
            Loan.WorkLeft = call.StepsLeft * ScriptEngine.WorkBytesOfStep;
            var x = new Execution(Loan, operation, arguments, _reply);
            operation.RunAt(Loan.RulesLevel, ref x);
            work = x.Work;
        }

        call.Work(StepsOfCall + (work / ScriptEngine.WorkBytesOfStep));
        var reply = _reply.Written.Span;
        isError = reply[0] == '-';
        return ScriptReplies.Read(ref call, ref reply);
    }

    /// <summary>Whether the user who runs the script has the right to a command; null when there is no such command.</summary>
    public bool? MayRun(ref LuaCall call)
    {
        if (call.Count == 0 || !TryTakeArguments(ref call, out var length)) return null;
        var arguments = new RequestArguments(_data, _places.AsSpan(0, call.Count));
        if (Find(arguments) is not { } command || (command is ConnectionCommand && command.Is(CommandFlags.NoScript))) return null;
        if (Loan.Caller is not { } caller) return true;
        call.Work((long)length / 16 * caller.KeyPatterns);
        return caller.Refusal(command, arguments) is null;
    }

    /// <summary>R22: what some servers do not know yet, none knows.</summary>
    private Declaration? Find(RequestArguments arguments) =>
        OperationTable.Find(arguments) is { } operation && operation.Level <= Loan.Level ? operation : ConnectionCommand.Find(arguments);

    private string? Objection(Declaration? command, RequestArguments arguments)
    {
        if (command is null) return "ERR Unknown Redis command called from script";
        if (command.Is(CommandFlags.Internal | CommandFlags.Composed | CommandFlags.NoScript))
            return "ERR This Redis command is not allowed from script";
        if (!command.Accepts(arguments.Count)) return WrongNumberOfArguments;
        if (Loan.Caller is { } caller && caller.Refusal(command, arguments) is { } denial) return denial.ToError(caller.Name);
        if (_onlyReads && command.Is(CommandFlags.Write | CommandFlags.PubSub))
            return "ERR Write commands are not allowed from read-only scripts.";
        if (command is not Operation operation) return ((ConnectionCommand)command).Objection(arguments);
        var hasRoom = Loan.ValueBytesMax > 0;
        if (!hasRoom && operation.Is(CommandFlags.DenyOutOfMemory)) return "OOM command not allowed when used memory > 'maxmemory'.";
        return operation.Objection(arguments, Limits.KeyBytesMax, hasRoom ? Loan.ValueBytesMax : Limits.ValueBytesMax, Loan.RulesLevel);
    }

    /// <summary>True if a command touches no keys but those that the script names.</summary>
    private bool AreNamed(ref LuaCall call, KeyPlaces keys, RequestArguments arguments)
    {
        var isNamed = !keys.IsWholeStore;
        var last = keys.LastIn(arguments);
        for (var i = keys.FirstIn(arguments); i <= last && isNamed; i += keys.Step) isNamed = IsNamed(ref call, arguments[i]);
        var target = keys.TargetIn(arguments);
        return isNamed && (target == 0 || IsNamed(ref call, arguments[target]));
    }

    private bool IsNamed(ref LuaCall call, ReadOnlySpan<byte> key)
    {
        // Most scripts use their keys in order, so the first try is the right one.
        for (var tries = 0; tries < Loan.Keys.Count; tries++)
        {
            _nextKey = _nextKey + 1 < Loan.Keys.Count ? _nextKey + 1 : 0;
            if (Loan.Keys[_nextKey].Span.SequenceEqual(key)) return true;
            call.Work(1);
        }

        return false;
    }

    /// <summary>Numbers become texts. False when there is anything else.</summary>
    private bool TryTakeArguments(ref LuaCall call, out int length)
    {
        if (_places.Length < call.Count) Array.Resize(ref _places, Math.Max(call.Count, 2 * _places.Length));
        length = 0;
        for (var i = 0; i < call.Count; i++)
        {
            var value = call[i];
            var isText = value.TryGetString(out var text);
            var size = isText ? text!.Length : RespDouble.CharsMax;
            if (_data.Length - length < size) Array.Resize(ref _data, checked(length + Math.Max(size, _data.Length)));
            if (isText) text!.Span.CopyTo(_data.AsSpan(length));
            else if (value.TryGetNumber(out var number) && !double.IsNaN(number))
                size = DoubleText.Format(number, Loan.RulesLevel, _data.AsSpan(length)).Length;
            else if (value.Type == LuaType.Number) size = Write("nan"u8, length);
            else return false;
            _places[i] = new ArgumentRange(length, size);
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
