using System.Diagnostics;

namespace AkkaKv.Core.Access;

/// <summary>How a server's copy of the users relates to the store's, for the input that a client has sent so far.</summary>
internal enum UsersState : byte
{
    /// <summary>The copy is probably current, but only a read can show that.</summary>
    Unconfirmed,

    /// <summary>The copy is as current as a linearizable read that began after the input arrived.</summary>
    Current,

    /// <summary>The server cannot serve a read at present. It may be able to within the request timeout.</summary>
    Outdated,

    /// <summary>A read has failed since the input arrived. The rest of a pipeline does not wait again.</summary>
    Unavailable,
}

/// <summary>What a server does next with a command.</summary>
internal enum AccessStep : byte
{
    /// <summary>It checks the permission, and executes the command.</summary>
    Run,

    /// <summary>Like <see cref="Run"/>, under the last known users. The client is checked again when they are current.</summary>
    RunProvisionally,

    /// <summary>It reads the users, and then decides again.</summary>
    Read,

    /// <summary>Like <see cref="Read"/>, with the length of a lease in place of the request timeout.</summary>
    ReadBriefly,

    /// <summary>It replies with the error of the failed read.</summary>
    Refuse,
}

/// <summary>Rule R36: a login, and the permission for a command, need users that are as current as a linearizable read.</summary>
internal static class AccessRule
{
    /// <param name="isDiagnostic">True if the command reaches neither the log, the data nor another server.</param>
    public static AccessStep Decide(UsersState users, bool isDiagnostic) => users switch
    {
        UsersState.Current => AccessStep.Run,
        UsersState.Unconfirmed => isDiagnostic ? AccessStep.ReadBriefly : AccessStep.Read,
        UsersState.Outdated => isDiagnostic ? AccessStep.RunProvisionally : AccessStep.Read,
        UsersState.Unavailable => isDiagnostic ? AccessStep.RunProvisionally : AccessStep.Refuse,
        _ => throw new UnreachableException(),
    };
}
