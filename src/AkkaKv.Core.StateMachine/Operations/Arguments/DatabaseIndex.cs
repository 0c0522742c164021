using AkkaKv.Resp;

namespace AkkaKv.Core.Operations;

/// <summary>Validates database numbers in arguments.</summary>
internal static class DatabaseIndex
{
    /// <summary>Returns the error for an argument that is not a database number; otherwise null.</summary>
    public static string? Check(RequestArguments arguments, int argument) =>
        !RespNumber.TryParse(arguments[argument], out var index) ? Errors.NotAnInteger
        : index is < 0 or >= Limits.DatabasesMax ? "ERR DB index is out of range"
        : null;
}
