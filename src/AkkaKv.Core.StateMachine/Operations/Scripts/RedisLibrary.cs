using AkkaKv.Lua;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>The <c>redis</c> table that scripts use.</summary>
internal static class RedisLibrary
{
    /// <summary>Creates the initial globals of scripts, which all threads share.</summary>
    public static LuaEnvironment CreateEnvironment()
    {
        var environment = new LuaEnvironment(isLikeRedis: true);
        var redis = new LuaTable();
        Add(redis, "call", Call);
        Add(redis, "pcall", ProtectedCall);
        Add(redis, "error_reply", static (ref call) => Reply(ref call, "err", ErrorOf));
        Add(redis, "status_reply", static (ref call) => Reply(ref call, "ok", static (ref _, text) => text));
        Add(redis, "sha1hex", Hash);
        Add(redis, "setresp", SetVersion);
        Add(redis, "log", Log);
        Add(redis, "register_function", Registration.Register);
        Add(redis, "replicate_commands", static (ref call) => call.Return(true));
        Add(redis, "acl_check_cmd", CheckPermission);
        Add(redis, "breakpoint", static (ref call) => call.Return(false));
        Add(redis, "set_repl", static (ref _) => { });
        Add(redis, "debug", static (ref _) => { });
        string[] numbers = ["LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"];
        for (var i = 0; i < numbers.Length; i++) redis[numbers[i]] = i;
        redis["REPL_NONE"] = 0;
        redis["REPL_AOF"] = 1;
        redis["REPL_SLAVE"] = redis["REPL_REPLICA"] = 2;
        redis["REPL_ALL"] = 3;
        var version = CommandSpec.RedisVersion;
        redis["REDIS_VERSION"] = version.ToString();
        redis["REDIS_VERSION_NUM"] = (version.Major << 16) | (version.Minor << 8) | version.Build;
        environment.Globals["redis"] = environment.Globals["server"] = redis;
        return environment;
    }

    private delegate LuaValue Conversion(ref LuaCall call, LuaString text);

    private static void Add(LuaTable library, string name, LuaBody body) => library[name] = new LuaHostFunction(name, body);

    private static void Call(ref LuaCall call)
    {
        var reply = ((ScriptCalls)call.Host!).Run(ref call, out var isError);
        if (isError) call.Fail(reply);
        else call.Return(reply);
    }

    private static void ProtectedCall(ref LuaCall call) => call.Return(((ScriptCalls)call.Host!).Run(ref call, out _));

    private static void Reply(ref LuaCall call, string field, Conversion convert)
    {
        if (call.Count != 1 || !call[0].TryGetString(out var text))
        {
            call.Return(ScriptReplies.Error(ref call, "ERR wrong number or type of arguments"));
            return;
        }

        var reply = call.NewTable(fields: 1);
        reply[field] = convert(ref call, text);
        call.Return(reply);
    }

    /// <summary>An error starts with an upper-case code. A text of one word gets ERR as its code.</summary>
    private static LuaValue ErrorOf(ref LuaCall call, LuaString text)
    {
        var error = text.Span;
        if (error.StartsWith("-"u8)) error = error[1..];
        return call.NewString(error.Contains((byte)' ') ? error : [.. "ERR "u8, .. error]);
    }

    private static void CheckPermission(ref LuaCall call)
    {
        if (((ScriptCalls)call.Host!).IsPermitted(ref call) is { } may) call.Return(may);
        else Fail(ref call, "ERR Invalid command passed to redis.acl_check_cmd()");
    }

    private static void Hash(ref LuaCall call)
    {
        if (call.Count != 1)
        {
            Fail(ref call, "ERR wrong number of arguments");
            return;
        }

        var text = call[0].Type is LuaType.String or LuaType.Number ? call.String(0) : call.NewString([]);
        call.Work(100 + (text.Length / 4));
        call.Return(ScriptId.Of(text.Span).ToString());
    }

    private static void SetVersion(ref LuaCall call)
    {
        if (call.Count != 1) Fail(ref call, "ERR redis.setresp() requires one argument.");
        else if (call.Number(0) is not (2 or 3)) Fail(ref call, "ERR RESP version must be 2 or 3.");
        else ((ScriptCalls)call.Host!).IsResp3 = call.Number(0) == 3;
    }

    /// <summary>Validates the arguments and logs nothing: every replica would log the same, and a client could flood their logs.</summary>
    private static void Log(ref LuaCall call)
    {
        if (call.Count < 2) Fail(ref call, "ERR redis.log() requires two arguments or more.");
        else if (!call[0].TryGetNumber(out var level)) Fail(ref call, "ERR First argument must be a number (log level).");
        else if (level is < 0 or > 3) Fail(ref call, "ERR Invalid log level.");
    }

    private static void Fail(ref LuaCall call, string text) => call.Fail(ScriptReplies.Error(ref call, text));
}
