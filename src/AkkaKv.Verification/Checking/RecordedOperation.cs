namespace AkkaKv.Verification;

/// <summary>The kinds of operation on a single key.</summary>
internal enum OperationKind
{
    /// <summary>Reads the key. Output: the value, or null if the key is absent.</summary>
    Get,

    /// <summary>Writes <see cref="RecordedOperation.Input"/>.</summary>
    Set,

    /// <summary>Deletes the key. Output: "1" if it existed, otherwise "0".</summary>
    Delete,

    /// <summary>Adds one to a number; an absent key counts as 0. Output: the new value.</summary>
    Increment,

    /// <summary>Writes <see cref="RecordedOperation.Input"/> if the key is absent. Output: "OK", or null if the key existed.</summary>
    SetIfAbsent,

    /// <summary>
    /// Writes <see cref="RecordedOperation.Input"/> when the value is <see cref="RecordedOperation.Expected"/>. Output: "OK" or null.
    /// </summary>
    SetIfEqual,

    /// <summary>Adds a member to a set. Output: "1" if it is new, otherwise "0".</summary>
    Add,

    /// <summary>Appends <see cref="RecordedOperation.Input"/> to a list. Output: the new length.</summary>
    Push,

    /// <summary>Removes the first element of a list. Output: the element, or null if the list is empty.</summary>
    Pop,
}

/// <summary>One operation of a client on one key. All times come from one monotonic clock, in any unit.</summary>
/// <param name="Client">The client, which has one operation in flight at a time.</param>
/// <param name="Kind">The kind of operation.</param>
/// <param name="Key">The key.</param>
/// <param name="Input">The value to write.</param>
/// <param name="Expected">The value that a conditional write compares with.</param>
/// <param name="Output">The result; meaningless if the outcome is unknown.</param>
/// <param name="Invoked">The earliest time at which the operation can take effect.</param>
/// <param name="Returned">The latest time at which the operation can take effect; <see cref="Never"/> if the outcome is unknown.</param>
internal sealed record RecordedOperation(
    int Client, OperationKind Kind, string Key, string? Input, string? Expected, string? Output, long Invoked, long Returned)
{
    /// <summary>
    /// The return time of an operation with an unknown outcome. Such an operation may take effect at any later time, or never.
    /// </summary>
    public const long Never = long.MaxValue;

    public bool IsUnknown => Returned == Never;

    public override string ToString()
    {
        var input = Kind switch
        {
            OperationKind.Set or OperationKind.SetIfAbsent or OperationKind.Push => $" {Input}",
            OperationKind.SetIfEqual => $" {Input} if {Expected}",
            _ => "",
        };
        var output = IsUnknown ? "?" : Kind == OperationKind.Set ? "OK" : Output ?? "(nil)";
        var end = IsUnknown ? "never" : Returned.ToString();
        return $"client {Client,3}  [{Invoked} .. {end}]  {Kind} {Key}{input} -> {output}";
    }
}
