using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Legacy;

/// <summary>The syntax of commands below level 6, which accepts more spellings of options and numbers.</summary>
internal interface ILegacySpelling
{
    /// <summary>Returns the error for a spelling that a level lacks. If it returns null, the command's own check decides.</summary>
    string? Check(Operation operation, Features features, RequestArguments arguments);

    /// <summary>Returns the arguments that decide a request's permissions.</summary>
    RequestArguments ToAuthorize(Operation operation, RequestArguments arguments);
}
