namespace AkkaKv.Lua;

/// <summary>
/// A value that Lua compares by identity. Identity is observable in <c>tostring</c> and in hashing, so it is an id that the run assigns
/// deterministically, not an address.
/// </summary>
public abstract class LuaObject
{
    private protected LuaObject()
    {
    }

    /// <summary>
    /// The object's id, assigned from 1 in order of first use; 0 until then. Objects that runs share get their ids in advance.
    /// </summary>
    internal int Id { get; private protected set; }

    /// <summary>The last count of the <see cref="LiveMemory"/> that has reached the object.</summary>
    internal int Mark { get; set; }

    internal int EnsureId(Meter? meter)
    {
        if (Id == 0 && meter is not null) Id = ++meter.ObjectCount;
        return Id;
    }

    /// <summary>The first id of shared functions and userdata, far above the ids that a run assigns.</summary>
    private protected const int FirstSharedId = 0x40000000;

    /// <summary>Derives the id of a shared function or userdata from its name.</summary>
    private protected void SetIdFromName(string name) => Id = new LuaString(System.Text.Encoding.UTF8.GetBytes(name)).Hash | FirstSharedId;
}

/// <summary>An opaque value that scripts can only pass around, such as <c>cjson.null</c>.</summary>
public sealed class LuaUserdata : LuaObject
{
    public LuaUserdata(string name)
    {
        Name = name;
        SetIdFromName(name);
    }

    public string Name { get; }
}
