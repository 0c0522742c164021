using AkkaKv.Core.Access;

namespace AkkaKv.Core.Tests.Access;

public sealed class AccessRuleTests
{
    [Fact]
    public void Only_diagnostic_commands_run_without_current_users()
    {
        (UsersState Users, AccessStep Ordinary, AccessStep Diagnostic)[] table =
        [
            (UsersState.Unconfirmed, AccessStep.Read, AccessStep.ReadBriefly),
            (UsersState.Current, AccessStep.Run, AccessStep.Run),
            (UsersState.Outdated, AccessStep.Read, AccessStep.RunProvisionally),
            (UsersState.Unavailable, AccessStep.Refuse, AccessStep.RunProvisionally),
        ];

        Assert.Equal(table, Enum.GetValues<UsersState>().Select(static users =>
            (users, AccessRule.Decide(users, isDiagnostic: false), AccessRule.Decide(users, isDiagnostic: true))));
    }
}
