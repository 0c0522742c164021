using System.Text;
using AkkaKv.Core;
using AkkaKv.Core.Operations.Rdb;

namespace AkkaKv.Server.Tests.Import;

/// <summary>Builds RESP and RDB data as Latin-1 strings, in which each character is one byte.</summary>
internal static class SourceData
{
    public static byte[] Bytes(string data) => Encoding.Latin1.GetBytes(data);

    public static string Bulk(string text) => $"${text.Length}\r\n{text}\r\n";

    public static string List(params string[] replies) => $"*{replies.Length}\r\n{string.Concat(replies)}";

    /// <summary>Encodes commands whose arguments are separated by spaces.</summary>
    public static string Requests(params IEnumerable<string> commands) =>
        string.Concat(commands.Select(static command => List([.. command.Split(' ').Select(Bulk)])));

    public static string Rdb(string records, string header = "REDIS0012") => WithChecksum($"{header}{records}\u00FF");

    public static string Dump(string value) => Bulk(WithChecksum($"{value}\u0009\0"));

    public static string RdbLength(int length) =>
        $"\u0080{Encoding.Latin1.GetString([.. BitConverter.GetBytes(length).AsEnumerable().Reverse()])}";

    public static string RdbText(string text) => RdbLength(text.Length) + text;

    public static string RdbKey(string key, string value) => $"\0{RdbText(key)}{RdbText(value)}";

    /// <summary>Encodes a key of the JSON module, with one string field.</summary>
    public static string RdbDocument(string key, string content, int version = 3) =>
        $"\u0007{RdbText(key)}\u0081E\u00E2R8\u00DF\u0091,{(char)version}\u0005{RdbText(content)}\0";

    /// <summary>Encodes the global state of a module.</summary>
    /// <param name="fields">Integers, doubles, strings and arrays of these.</param>
    public static string RdbModuleState(string type, int version, object[] fields) =>
        $"\u00F7{RdbLongLength((long)ModuleId.Of(type, version).Bits)}{RdbField(1)}{RdbField(fields)}\0";

    public static string RdbAux(string name, string value) => $"\u00FA{RdbText(name)}{RdbText(value)}";

    public static string RdbExpiry(long time) => $"\u00FC{Encoding.Latin1.GetString(BitConverter.GetBytes(time))}";

    private static string RdbLongLength(long length) =>
        $"\u0081{Encoding.Latin1.GetString([.. BitConverter.GetBytes(length).AsEnumerable().Reverse()])}";

    private static string RdbField(object field) => field switch
    {
        int number => $"\u0002{RdbLongLength(number)}",
        double number => $"\u0004{Encoding.Latin1.GetString(BitConverter.GetBytes(number))}",
        string text => $"\u0005{RdbText(text)}",
        _ => string.Concat(((object[])field).Select(RdbField)),
    };

    private static string WithChecksum(string data) => data + Encoding.Latin1.GetString(BitConverter.GetBytes(Crc64.Compute(Bytes(data))));
}
