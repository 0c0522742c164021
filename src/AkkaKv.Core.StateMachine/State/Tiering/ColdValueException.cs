using AkkaKv.Resp;

namespace AkkaKv.Core.State;

/// <summary>The value of a <see cref="ColdItem"/> cannot be read. Its key must not be taken for absent.</summary>
/// <param name="isDamage">False if another attempt may succeed.</param>
internal sealed class ColdValueException(ColdItem item, string reason, bool isDamage)
    : Exception($"the value of the key '{BoundedText.Quote(item.Key)}' cannot be read from this server's disk: {reason}")
{
    public ColdItem Item { get; } = item;

    public bool IsDamage => isDamage;

    /// <summary>The reply to a read.</summary>
    public string Error => isDamage ? $"ERR {Message}. Unless it is repaired, set or delete the key" : $"TRYAGAIN {Message}";
}
