namespace AkkaKv.Lua;

/// <summary>
/// What scripts find when they begin: the libraries, and what a host adds. Make it once, for all machines and threads: with the first run
/// it is frozen, and each run gets a table of globals of its own that begins like this one.
/// </summary>
public sealed class LuaEnvironment
{
    /// <summary>Tables that runs share are numbered from here, where no run comes.</summary>
    private const int FirstTable = 0x20000000;

    private readonly Lock _freezing = new();

    /// <summary>An environment with the libraries of Lua 5.1 and those that Redis has beside them.</summary>
    /// <param name="isLikeRedis">
    /// Scripts cannot write globals, and to read one that is not there is an error. What <c>pcall</c> catches is the text of an error whose
    /// value is a table with the field <c>err</c>.
    /// </param>
    public LuaEnvironment(bool isLikeRedis = false)
    {
        IsLikeRedis = isLikeRedis;
        var text = StringLibrary.Create();
        StringMetatable["__index"] = text;
        BaseLibrary.AddTo(Globals);
        Globals["string"] = text;
        Globals["table"] = TableLibrary.Create();
        Globals["math"] = MathLibrary.Create();
        Globals["coroutine"] = CoroutineLibrary.Create();
        Globals["bit"] = BitLibrary.Create();
        Globals["struct"] = StructLibrary.Create();
        Globals["cjson"] = JsonLibrary.Create();
        Globals["cmsgpack"] = MessagePackLibrary.Create();
        if (isLikeRedis) Globals.Metatable = BaseLibrary.MetatableOfProtectedGlobals();
    }

    /// <summary>Add functions, tables and values before the first run.</summary>
    public LuaTable Globals { get; } = new();

    public bool IsLikeRedis { get; }

    internal LuaTable StringMetatable { get; } = new();

    internal void Freeze()
    {
        lock (_freezing)
        {
            if (Globals.IsReadOnly) return;
            var shared = FirstTable;
            Globals["_G"] = Globals; // Each run puts its own here.
            StringMetatable.Freeze(ref shared);
            Globals.Freeze(ref shared);
        }
    }
}
