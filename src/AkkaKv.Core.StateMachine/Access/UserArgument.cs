using System.Text;
using AkkaKv.Core.Operations.Legacy;
using AkkaKv.Resp;

namespace AkkaKv.Core.Access;

/// <summary>
/// A <see cref="UserList"/> as an argument of a logged command. Every feature level accepts the text of an ACL file. Some lists have no
/// such text, so from level 6 the argument may also be a zero byte followed by the <see cref="UserCodec"/> form.
/// </summary>
internal static class UserArgument
{
    /// <summary>No valid text begins with this byte, so a store below level 6 refuses the argument instead of misreading it.</summary>
    private const byte Marker = 0;

    /// <summary>Bounds the work of decoding. The longest text that is accepted describes a list of less than this size.</summary>
    private const int BytesMax = 4 * UserList.TextBytesMax;

    private delegate string? TextReader(string text, Features features, out UserList users);

    /// <summary>Encodes the argument for <see cref="Decode"/>, as text wherever that is exact.</summary>
    /// <param name="features">The receiving store's. Without structured users, redundant key patterns are left out.</param>
    public static byte[] Encode(UserList users, Features features) => Encode(users, features, UserList.Read);

    /// <summary>Like <see cref="Encode(UserList, Features)"/>, for <see cref="DecodeUntrimmed"/>.</summary>
    public static byte[] EncodeUntrimmed(UserList users, Features features) => Encode(users, features, UserList.ReadUntrimmed);

    /// <summary>Decodes an argument whose text is read as an ACL file is. Returns an error message, or null.</summary>
    public static string? Decode(ReadOnlySpan<byte> argument, Features features, out UserList users) =>
        IsStructured(argument, features)
            ? DecodeStructured(argument, out users)
            : UserList.Read(BoundedText.Latin1(argument, UserList.TextBytesMax + 1), features, out users);

    /// <summary>
    /// Decodes an argument of SHARD, whose text is read by <see cref="UserList.ReadUntrimmed"/>. Returns null if it is invalid.
    /// </summary>
    public static UserList? DecodeUntrimmed(ReadOnlySpan<byte> argument, Features features)
    {
        UserList users;
        var problem = IsStructured(argument, features)
            ? DecodeStructured(argument, out users)
            : UserList.ReadUntrimmed(BoundedText.Latin1(argument, UserList.TextBytesMax + 1), features, out users);
        return problem is null ? users : null;
    }

    private static byte[] Encode(UserList users, Features features, TextReader reader)
    {
        if (!features.HasStructuredUsers)
            users = users.Users.Aggregate(users, static (list, user) => list.With(user.WithoutRedundantKeys()));
        if (!features.HasModuleCategories)
            users = users.Users.Aggregate(users, static (list, user) => list.With(LegacyCategories.Expand(user)));
        var text = users.ToString();
        var isExact = reader(text, features, out var read) is null && read.IsSameAs(users);
        return isExact ? Encoding.Latin1.GetBytes(text) : [Marker, .. UserCodec.Encode(users)];
    }

    private static bool IsStructured(ReadOnlySpan<byte> argument, Features features) =>
        features.HasStructuredUsers && argument is [Marker, ..];

    private static string? DecodeStructured(ReadOnlySpan<byte> argument, out UserList users)
    {
        var decoded = argument.Length <= BytesMax ? UserCodec.Decode(argument[1..]) : null;
        users = decoded ?? UserList.Open;
        return decoded is null ? $"the encoded users are malformed, or longer than {BytesMax} bytes" : null;
    }
}
