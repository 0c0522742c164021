using System.Globalization;

namespace AkkaKv.Verification;

/// <summary>The sequential specification of one key, against which histories are checked.</summary>
internal static class RegisterModel
{
    /// <summary>The value that represents a member that is in its set.</summary>
    public const string Present = "present";

    /// <summary>The separator of list elements. A list is modeled as one joined string.</summary>
    public const char Separator = ',';

    /// <summary>Returns whether operations of this kind have an <see cref="RecordedOperation.Input"/>.</summary>
    public static bool HasInput(OperationKind kind) =>
        kind is OperationKind.Set or OperationKind.SetIfAbsent or OperationKind.SetIfEqual or OperationKind.Push;

    /// <summary>
    /// Returns whether the output of <paramref name="operation"/> is possible when the key holds <paramref name="value"/> (null if absent),
    /// and computes the key's next value. An operation with an unknown outcome is possible for every value.
    /// </summary>
    public static bool TryStep(string? value, RecordedOperation operation, out string? next)
    {
        next = value;
        switch (operation.Kind)
        {
            case OperationKind.Get:
                return operation.IsUnknown || operation.Output == value;
            case OperationKind.Set:
                next = operation.Input;
                return true;
            case OperationKind.Delete:
                next = null;
                return operation.IsUnknown || operation.Output == (value is null ? "0" : "1");
            case OperationKind.Increment:
                return TryIncrement(value, operation, out next);
            case OperationKind.SetIfAbsent:
                return TryConditional(value is null, operation, ref next);
            case OperationKind.SetIfEqual:
                return TryConditional(value == operation.Expected, operation, ref next);
            case OperationKind.Add:
                next = Present;
                return operation.IsUnknown || operation.Output == (value is null ? "1" : "0");
            case OperationKind.Push:
                next = value is null ? operation.Input! : $"{value}{Separator}{operation.Input}";
                return operation.IsUnknown || operation.Output == $"{next.Count(Separator) + 1}";
            case OperationKind.Pop:
                return TryPop(value, operation, out next);
            default:
                throw new ArgumentOutOfRangeException(nameof(operation));
        }
    }

    private static bool TryPop(string? value, RecordedOperation operation, out string? next)
    {
        var end = value?.IndexOf(Separator, StringComparison.Ordinal) ?? -1;
        next = end < 0 ? null : value![(end + 1)..];
        return operation.IsUnknown || operation.Output == (end < 0 ? value : value![..end]);
    }

    private static bool TryConditional(bool isConditionMet, RecordedOperation operation, ref string? next)
    {
        if (isConditionMet)
            next = operation.Input;
        return operation.IsUnknown || (operation.Output == "OK") == isConditionMet;
    }

    private static bool TryIncrement(string? value, RecordedOperation operation, out string? next)
    {
        next = value;
        if (!long.TryParse(value ?? "0", NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            return operation.IsUnknown;

        next = (number + 1).ToString(CultureInfo.InvariantCulture);
        return operation.IsUnknown || operation.Output == next;
    }
}
