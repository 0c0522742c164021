using System.Text;
using AkkaKv.Core.State;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Recognizes the <see cref="LockScripts"/>, which a server exempts from its memory limit.</summary>
internal static class LockReserve
{
    /// <summary>On a full store or disk, locks are acquired until all of them together have this size: over 30,000 locks.</summary>
    public const long ReserveBytes = 8 * 1024 * 1024;

    /// <summary>A lock with a longer name cannot use the reserve, because a few pipelined ones would far exceed it.</summary>
    private const int ReservedKeyBytesMax = 1024;

    /// <summary>Returns true if a command acquires, renews or releases a lock.</summary>
    public static bool IsLockCommand(Operation operation, RequestArguments arguments) => IsAcquisition(operation, arguments)
        || (operation is Eval && (Ascii.Equals(arguments[1], LockScripts.Renew) || Ascii.Equals(arguments[1], LockScripts.Release)));

    /// <summary>Returns true if a command acquires a lock for which the reserve has room. May be called from any thread.</summary>
    public static bool FitsReserve(Operation operation, RequestArguments arguments, KeyValueState state) =>
        IsAcquisition(operation, arguments) && arguments[3].Length <= ReservedKeyBytesMax && state.LockBytes < ReserveBytes;

    /// <summary>With any other token key or claim, the script would create keys that the reserve does not bound.</summary>
    private static bool IsAcquisition(Operation operation, RequestArguments arguments) =>
        operation is Eval && arguments.Count == 7 && Ascii.Equals(arguments[1], LockScripts.Acquire)
        && arguments[2].SequenceEqual("2"u8) && Ascii.Equals(arguments[4], LockScripts.TokenKeyOf(arguments[3]))
        && LockValue.IsClaim(arguments[5]);
}
