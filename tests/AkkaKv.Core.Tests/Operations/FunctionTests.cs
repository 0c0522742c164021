using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Tests.Operations;

/// <summary>Tests function libraries: FUNCTION and FCALL.</summary>
public sealed class FunctionTests
{
    private const string Library =
        """
        #!lua name=mine
        local n = 0
        redis.register_function('echo', function(keys, args) n = n + 1 return {keys[1] or 'none', args[1] or 'none', n} end)
        redis.register_function{function_name='read', callback=function(keys) return redis.call('get', keys[1]) end, flags={'no-writes'}}
        redis.register_function('write', function(keys, args) return redis.call('set', keys[1], args[1]) end)
        """;

    private readonly TestLog _log = new();

    [Fact]
    public void Functions_are_called_by_name_and_keep_no_state_between_calls()
    {
        Assert.Equal("\"mine\"", _log.Do("FUNCTION", "LOAD", Library));
        Assert.Equal("[k, a, 1]", _log.Do("FCALL", "echo", "1", "k", "a"));
        Assert.Equal("[none, none, 1]", _log.Do("FCALL", "ECHO", "0"));
        Assert.Equal("OK", _log.Do("FCALL", "write", "1", "k", "5"));
        Assert.Equal("\"5\"", _log.Do("FCALL_RO", "read", "1", "k"));
        Assert.Equal("-ERR Can not execute a script with write flag using *_ro command.", _log.Do("FCALL_RO", "write", "1", "k", "6"));
        Assert.Equal("-ERR Function not found", _log.Do("FCALL", "other", "0"));
    }

    [Fact]
    public void Libraries_are_replaced_listed_dumped_and_removed()
    {
        _log.Do("FUNCTION", "LOAD", Library);
        Assert.Equal("-ERR Library 'mine' already exists", _log.Do("FUNCTION", "LOAD", Library));
        Assert.Equal("\"mine\"", _log.Do("FUNCTION", "LOAD", "REPLACE", Library));
        Assert.Equal(
            "-ERR Function Echo already exists",
            _log.Do("FUNCTION", "LOAD", "#!LUA name=other\nredis.register_function('Echo', function() end)"));
        Assert.Equal("[running_script, nil, engines, [LUA, [libraries_count, 1, functions_count, 3]]]", Read("FUNCTION STATS"));
        const string List = "[[library_name, mine, engine, LUA, functions, [[name, echo,";
        Assert.StartsWith(List, Read("FUNCTION LIST LIBRARYNAME m*"), StringComparison.Ordinal);
        var dump = Dump(_log);
        Assert.Equal("OK", _log.Do("FUNCTION", "DELETE", "mine"));
        Assert.Equal("-ERR Library not found", _log.Do("FUNCTION", "DELETE", "mine"));
        Assert.Equal("-ERR Function not found", _log.Do("FCALL", "echo", "0"));
        Assert.Equal("OK", _log.Do("FUNCTION", "RESTORE", dump));
        Assert.Equal("-ERR Library 'mine' already exists", _log.Do("FUNCTION", "RESTORE", dump));
        Assert.Equal("OK", _log.Do("FUNCTION", "RESTORE", dump, "FLUSH"));
        Assert.Equal("[none, none, 1]", _log.Do("FCALL", "echo", "0"));
    }

    [Fact]
    public void Names_may_be_long()
    {
        var name = new string('n', 200);
        var library = $"#!lua name={name}\nredis.register_function('{name}', function() return 7 end)";
        Assert.Equal($"\"{name}\"", _log.Do("FUNCTION", "LOAD", library));
        Assert.Equal("7", _log.Do("FCALL", name, "0"));
        Assert.Equal("OK", _log.Do("FUNCTION", "DELETE", name));
    }

    [Fact]
    public void All_libraries_are_restored_or_none()
    {
        var log = new TestLog();
        log.Do("FUNCTION", "LOAD", Library);
        log.Do("FUNCTION", "LOAD", "#!lua name=other\nredis.register_function('other', function() return 2 end)");
        var dump = Dump(log);
        _log.Do("FUNCTION", "LOAD", "#!lua name=third\nredis.register_function('other', function() return 3 end)");
        Assert.Equal("-ERR Function other already exists", _log.Do("FUNCTION", "RESTORE", dump));
        Assert.Equal("-ERR Function not found", _log.Do("FCALL", "echo", "0"));
        Assert.Equal("3", _log.Do("FCALL", "other", "0"));
    }

    [Fact]
    public void Libraries_of_Redis_are_restored()
    {
        const string Dump = "\u00F5\u00C3@O@T\u001F#!lua name=lib\nredis.register_fu\u000Bnction('f', "
            + "\u00E0\0\r\u0011keys, args) return`\f\a[1] end)\n\0B\u00C0E;\u00ECn\u007Fl";
        Assert.Equal("OK", _log.Do("FUNCTION", "RESTORE", Dump));
        Assert.Equal("\"x\"", _log.Do("FCALL", "f", "0", "x"));
        Assert.Equal("ERR DUMP payload version or checksum are wrong", TestCommands.Validate("FUNCTION", "RESTORE", Dump[1..]));
    }

    [Theory]
    [InlineData("redis.register_function('a', print)", "Missing library metadata")]
    [InlineData("#!lua\nreturn 1", "Library name was not given")]
    [InlineData("#!js name=a\nreturn 1", "Engine 'js' not found")]
    [InlineData("#!lua name=a flags=x\nreturn 1", "Invalid metadata value given: flags=x")]
    [InlineData("#!lua name=a\nreturn 1", "No functions registered")]
    [InlineData("#!lua name=a\nlocal local", "Error compiling function: user_function:2: '<name>' expected near 'local'")]
    [InlineData("#!lua name=a\nx = 1", "Error registering functions: ERR user_function:2: Attempt to modify a readonly table")]
    [InlineData("#!lua name=a\nredis.register_function('hx')",
        "Error registering functions: ERR calling redis.register_function with a single argument is only applicable to Lua table "
        + "(representing named arguments).")]
    [InlineData("#!lua name=a\nredis.register_function{function_name='f'}",
        "Error registering functions: ERR redis.register_function must get a callback argument")]
    [InlineData("#!lua name=a\nredis.register_function{function_name='f', callback=function() end, flags={'x'}}",
        "Error registering functions: ERR unknown flag given")]
    [InlineData("#!lua name=a\nlocal f = function() end redis.register_function('f', f) redis.register_function('f', f)",
        "Error registering functions: ERR Function already exists in the library")]
    [InlineData("#!lua name=a\nwhile true do end", "Error registering functions: ERR script took too many steps")]
    public void Invalid_library_is_rejected_with_a_specific_error(string library, string error)
    {
        Assert.Equal($"-ERR {error}", _log.Do("FUNCTION", "LOAD", library));
        Assert.Equal("OK", _log.Do("SET", "goes", "on"));
    }

    /// <summary>Returns the reply to FUNCTION DUMP as a session reads it, one character per byte.</summary>
    private static string Dump(TestLog log)
    {
        var writer = new OperationWriter();
        writer.Add("FUNCTION", "DUMP");
        var rest = writer.Written;
        Assert.True(new OperationReader().TryRead(ref rest, out var command));
        using var readSet = ReadSet.Of(command.Operation, command.Arguments, log.State);
        using var reply = new ReplyWriter();
        command.Operation.Read(command.Arguments, readSet, reply, new ReadEnvironment(1_000_000));
        var text = TestLog.Text(reply.Written.Span);
        return text[(text.IndexOf('\n', StringComparison.Ordinal) + 1)..^2];
    }

    private string Read(string command) => _log.Run(writer => writer.Transaction([], command))[1..^1];
}
