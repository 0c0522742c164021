using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Modules;

/// <summary>A family of data types and commands. The state machine knows them only through this class.</summary>
internal abstract class Module
{
    /// <summary>Is called once in a process.</summary>
    public virtual DataType[] CreateTypes() => [];

    /// <summary>Is called once in a process. A command's constructor may use the <see cref="DataTypeTable"/>.</summary>
    public abstract Operation[] CreateOperations();

    /// <summary>Is called for each set of databases. At most one module of a process may derive state.</summary>
    public virtual DerivedState? CreateDerivedState(Databases databases, KeyHash hash) => null;
}
