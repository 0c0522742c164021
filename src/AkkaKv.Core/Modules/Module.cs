using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Modules;

/// <summary>A family of data types and commands. The state machine knows them only through this class.</summary>
internal abstract class Module
{
    /// <summary>Is called once in a process.</summary>
    public virtual DataType[] CreateTypes() => [];

    /// <summary>Is called once in a process. A command's constructor may use the <see cref="DataTypeTable"/>.</summary>
    public abstract Operation[] CreateOperations();
}
