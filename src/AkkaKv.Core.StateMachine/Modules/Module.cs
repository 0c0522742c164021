using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Modules;

/// <summary>A family of data types and commands. The state machine knows them only through this class.</summary>
internal abstract class Module
{
    /// <summary>The definitions for <see cref="CreateDerivedState"/>. Exactly one module of a process has them.</summary>
    public virtual IDerivedDefinitions? Definitions => null;

    /// <summary>Is called once in a process.</summary>
    public virtual DataType[] CreateTypes() => [];

    /// <summary>Is called once in a process. A command's constructor may use the <see cref="DataTypeTable"/>.</summary>
    public abstract Operation[] CreateOperations();

    /// <summary>Is called for each set of databases. Returns null if the module has no <see cref="Definitions"/>.</summary>
    public virtual DerivedState? CreateDerivedState(Databases databases, KeyHash hash) => null;
}
