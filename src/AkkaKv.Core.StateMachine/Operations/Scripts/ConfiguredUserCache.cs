using AkkaKv.Core.Access;
using AkkaKv.Resp;

namespace AkkaKv.Core.Operations.Scripts;

/// <summary>Avoids parsing the same permissions again for each <see cref="ScriptInContext"/>. Results do not depend on it.</summary>
internal sealed class ConfiguredUserCache
{
    private readonly Dictionary<(string Permissions, int Level), UserList?> _parsed = [];
    private int _bytes;

    /// <summary>Returns a list that contains the encoded user, or null if the argument is empty or invalid.</summary>
    public UserList? Parse(ReadOnlySpan<byte> permissions, Features features)
    {
        if (permissions.IsEmpty) return null;
        var text = BoundedText.Latin1(permissions, BoundedText.BytesMax);
        if (_parsed.TryGetValue((text, features.Level), out var cached)) return cached;
        if (_bytes > UserList.TextBytesMax)
        {
            _parsed.Clear();
            _bytes = 0;
        }

        _bytes += text.Length;
        return _parsed[(text, features.Level)] = UserArgument.Decode(permissions, features, out var users) is null ? users : null;
    }
}
