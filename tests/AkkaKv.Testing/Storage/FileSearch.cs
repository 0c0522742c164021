namespace AkkaKv.Testing;

/// <summary>Searches the files of a server, which may be running.</summary>
internal static class FileSearch
{
    /// <summary>Returns the sorted paths, relative to the directory, of all files below it that contain some bytes.</summary>
    public static string[] NamesWith(string directory, byte[] value) =>
    [
        .. from file in Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
           let name = Path.GetRelativePath(directory, file)
           where name != "lock" && Read(file).AsSpan().IndexOf(value) >= 0
           select name,
    ];

    private static byte[] Read(string path)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var content = new MemoryStream();
            file.CopyTo(content);
            return content.ToArray();
        }
        catch (FileNotFoundException)
        {
            return [];
        }
    }
}
