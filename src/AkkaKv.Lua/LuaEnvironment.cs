namespace AkkaKv.Lua;

/// <summary>
/// The initial globals of scripts: the libraries and the host's additions. Create one and share it among all machines and threads. It is
/// frozen when the first machine is created, and each run gets its own copy of the globals table.
/// </summary>
public sealed class LuaEnvironment
{
    /// <summary>The first id of tables that runs share. The ids that a run assigns stay far below it.</summary>
    private const int FirstSharedTableId = 0x20000000;

    private readonly Lock _freezeLock = new();

    /// <summary>Creates an environment with the Lua 5.1 standard libraries and the libraries that Redis adds.</summary>
    /// <param name="isLikeRedis">
    /// Whether to behave as Redis does: globals are read-only, reading an undefined global is an error, and when <c>pcall</c> catches a
    /// table with an <c>err</c> field, it returns the string in that field.
    /// </param>
    public LuaEnvironment(bool isLikeRedis = false)
    {
        IsLikeRedis = isLikeRedis;
        var strings = StringLibrary.Create();
        StringMetatable["__index"] = strings;
        BaseLibrary.AddTo(Globals);
        Globals["string"] = strings;
        Globals["table"] = TableLibrary.Create();
        Globals["math"] = MathLibrary.Create();
        Globals["coroutine"] = CoroutineLibrary.Create();
        Globals["bit"] = BitLibrary.Create();
        Globals["struct"] = StructLibrary.Create();
        Globals["cjson"] = JsonLibrary.Create();
        Globals["cmsgpack"] = MessagePackLibrary.Create();
        if (isLikeRedis) Globals.Metatable = BaseLibrary.MetatableOfProtectedGlobals();
    }

    /// <summary>The initial globals. Add functions, tables and values before creating the first machine.</summary>
    public LuaTable Globals { get; } = new();

    public bool IsLikeRedis { get; }

    internal LuaTable StringMetatable { get; } = new();

    internal void Freeze()
    {
        lock (_freezeLock)
        {
            if (Globals.IsReadOnly) return;
            var lastId = FirstSharedTableId;
            Globals["_G"] = Globals; // Each run replaces this with its own globals table.
            StringMetatable.Freeze(ref lastId);
            Globals.Freeze(ref lastId);
        }
    }
}
