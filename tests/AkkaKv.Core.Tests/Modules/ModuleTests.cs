using AkkaKv.Core.DataTypes;
using AkkaKv.Core.Modules;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Tests.Modules;

public sealed class ModuleTests
{
    [Fact]
    public void Every_command_and_data_type_is_listed_once()
    {
        var declared = StandardModules.All.SelectMany(static module => module.GetType().Assembly.GetTypes()).Distinct()
            .Where(static type => !type.IsAbstract && (type.IsSubclassOf(typeof(Operation)) || type.IsSubclassOf(typeof(DataType))));
        var listed = OperationTable.All.Concat<object>(DataTypeTable.All).Select(static instance => instance.GetType());

        Assert.Equal(declared.Select(static type => type.FullName).Order(), listed.Select(static type => type.FullName).Order());
    }

    [Fact]
    public void Modules_can_be_registered_again_but_not_added_after_their_first_use()
    {
        var before = ModuleTable.All;

        ModuleTable.Register(StandardModules.All);

        Assert.Throws<InvariantException>(static () => ModuleTable.Register([new BaseModule()]));
        Assert.Equal<Module>(before, ModuleTable.All);
    }
}
