using AkkaKv.Core.Access;
using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Operations.Scripts;
using AkkaKv.Core.State;

namespace AkkaKv.Core.Modules;

/// <summary>A family of data types and commands. The state machine knows them only through this class.</summary>
internal abstract class Module
{
    /// <summary>The definitions for <see cref="CreateDerivedState"/>. Exactly one module of a process has them.</summary>
    public virtual IDerivedDefinitions? Definitions => null;

    /// <summary>The tables that the module has in the system database.</summary>
    public virtual IEnumerable<SystemTable> Tables => [];

    /// <summary>The settings on which the module's commands depend, and which CONFIG SET therefore replicates.</summary>
    public virtual IEnumerable<ClusterSetting> Settings => [];

    /// <summary>Is called once in a process.</summary>
    public virtual DataType[] CreateTypes() => [];

    /// <summary>Is called once in a process. A command's constructor may use the <see cref="DataTypeTable"/>.</summary>
    public abstract Operation[] CreateOperations();

    /// <summary>Returns the ACL category of a command group that belongs to no data type; null if the group is not the module's.</summary>
    public virtual Categories? CategoryOf(string group) => null;

    /// <summary>Returns the module's commands that the gateway implements, so that scripts refuse them by name. Is called once.</summary>
    public virtual ConnectionCommand[] CreateConnectionCommands() => [];

    /// <summary>Is called for each set of databases. Returns null if the module has no <see cref="Definitions"/>.</summary>
    public virtual DerivedState? CreateDerivedState(Databases databases, KeyHash hash) => null;
}
