using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Server;

/// <summary>
/// Creates the session of one incarnation of a server (rule R9) and replies with its id. A repeated request gets the same id.
/// </summary>
internal sealed class OpenSession() : Operation(
    61, "server", "OPENSESSION ordinal incarnation", "Opens a session.", CommandFlags.Internal, KeySpec.None)
{
    public static void Write(OperationWriter writer, ReplicaId ordinal, long incarnation)
    {
        writer.Begin(OperationTable.Get<OpenSession>(), 2);
        writer.Add(ordinal.Ordinal);
        writer.Add(incarnation);
    }

    protected override string? Check(RequestArguments arguments) =>
        RespNumber.TryParse(arguments[1], out var ordinal) && ordinal is >= 0 and < Limits.ReplicasMax
        && RespNumber.TryParse(arguments[2], out _)
            ? null
            : Errors.NotAnInteger;

    internal override void Run(ref Execution x) =>
        x.Reply.Integer(x.Log.Sessions.Open(new ReplicaId((byte)x.Integer(1)), x.Integer(2)));
}

/// <summary>Ends a session that its server will not use again. It replies 1 if the session existed, otherwise 0.</summary>
internal sealed class CloseSession() : Operation(
    62, "server", "CLOSESESSION session", "Closes a session.", CommandFlags.Internal, KeySpec.None)
{
    protected override string? Check(RequestArguments arguments) => RespNumber.TryParse(arguments[1], out _) ? null : Errors.NotAnInteger;

    internal override void Run(ref Execution x) => x.Reply.Integer(x.Log.Sessions.Close(x.Integer(1)) ? 1 : 0);
}
