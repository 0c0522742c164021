using System.Collections;
using System.Reflection;
using AkkaKv.Core.State;

namespace AkkaKv.Actors.Tests.Wire;

/// <summary>
/// Formats an object and all its contents. Record equality compares arrays and memory by reference, so the tests compare this text instead.
/// </summary>
internal static class DeepText
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public | BindingFlags.DeclaredOnly;

    public static string Of(object? value) => value switch
    {
        null => "null",
        string or bool or Enum or Guid or TimeSpan or long or ulong or int or uint or byte => $"{value}",
        ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
        StoreRegistry registry => Convert.ToHexString(registry.Encode()),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object?>().Select(Of))}]",
        _ => $"{value.GetType().Name} {{ {string.Join(", ", Fields(value.GetType()).Select(field => Of(field, value)))} }}",
    };

    private static string Of(FieldInfo field, object value) => $"{field.Name} = {Of(field.GetValue(value))}";

    // Use fields, including inherited ones, because properties such as Epoch.Leader only repeat them.
    private static IEnumerable<FieldInfo> Fields(Type type)
    {
        for (var at = type; at is not null && at != typeof(object); at = at.BaseType)
        {
            foreach (var field in at.GetFields(Own))
                yield return field;
        }
    }
}
