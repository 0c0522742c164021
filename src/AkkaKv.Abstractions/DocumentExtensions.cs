using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using static AkkaKv.Hosting.KeyValueStoreExtensions;

namespace AkkaKv.Hosting;

/// <summary>
/// Reads and writes parts of JSON documents: the keys of JSON.GET and JSON.SET. A path is a JSONPath such as <c>$.address.city</c>, and
/// <c>$</c> is the whole document.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter, as JsonSerializer's do.")]
public static class DocumentExtensions
{
    /// <summary>Deserializes the first value at a path with the default options of <see cref="JsonSerializer"/>.</summary>
    /// <returns>The default of <typeparamref name="T"/> if the key does not exist, or if the path matches nothing.</returns>
    /// <exception cref="JsonException">The value is not the JSON of a <typeparamref name="T"/>.</exception>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static Task<T?> GetDocumentAsync<T>(
        this ICommandExecutor store, string key, string path, CancellationToken cancellation = default) =>
        store.GetDocumentAsync(key, path, DefaultTypeInfo<T>(), cancellation);

    /// <summary>Deserializes the first value at a path with source-generated or customized metadata.</summary>
    /// <inheritdoc cref="GetDocumentAsync{T}(ICommandExecutor, string, string, CancellationToken)"/>
    public static async Task<T?> GetDocumentAsync<T>(
        this ICommandExecutor store, string key, string path, JsonTypeInfo<T> typeInfo, CancellationToken cancellation = default)
    {
        var reply = await store.ExecuteAsync("JSON.GET", [key, Checked(path)], cancellation).ConfigureAwait(false);
        return reply.AsBytes() is { } matches ? FirstOf(matches, typeInfo) : default;
    }

    /// <summary>Sets the values at a path, with the default options of <see cref="JsonSerializer"/>. The key keeps its expiry.</summary>
    /// <remarks>The path <c>$</c> creates the document. Another path creates its last member, if the object for it exists.</remarks>
    /// <returns>False if that object does not exist, in which case nothing changed.</returns>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static Task<bool> PutDocumentAsync<T>(
        this ICommandExecutor store, string key, string path, T value, CancellationToken cancellation = default) =>
        store.PutDocumentAsync(key, path, value, DefaultTypeInfo<T>(), cancellation);

    /// <summary>Sets the values at a path, with source-generated or customized metadata. The key keeps its expiry.</summary>
    /// <inheritdoc cref="PutDocumentAsync{T}(ICommandExecutor, string, string, T, CancellationToken)"/>
    public static async Task<bool> PutDocumentAsync<T>(
        this ICommandExecutor store, string key, string path, T value, JsonTypeInfo<T> typeInfo, CancellationToken cancellation = default)
    {
        CommandArgument[] arguments = [key, Checked(path), JsonSerializer.SerializeToUtf8Bytes(value, typeInfo)];
        return !(await store.ExecuteAsync("JSON.SET", arguments, cancellation).ConfigureAwait(false)).IsNull;
    }

    /// <summary>Deletes the values at a path. The key is deleted with its root, or with the root's last child.</summary>
    /// <returns>The number of deleted values.</returns>
    public static async Task<long> DeleteDocumentAsync(
        this ICommandExecutor store, string key, string path, CancellationToken cancellation = default) =>
        (await store.ExecuteAsync("JSON.DEL", [key, Checked(path)], cancellation).ConfigureAwait(false)).AsInt64();

    /// <summary>The server would read any other path in its legacy dialect, whose replies have another shape.</summary>
    private static string Checked(string path) => path is "$" or ['$', '.' or '[', ..]
        ? path
        : throw new ArgumentException($"The path '{path}' must be $, or begin with $. or $[.", nameof(path));

    private static T? FirstOf<T>(byte[] matches, JsonTypeInfo<T> typeInfo)
    {
        // The array of matches adds a level to the depth that the options allow, which is 64 if they give none.
        var depthMax = (typeInfo.Options.MaxDepth is > 0 and var depth ? Math.Min(depth, int.MaxValue - 1) : 64) + 1;
        var reader = new Utf8JsonReader(matches, new JsonReaderOptions { MaxDepth = depthMax });
        reader.Read();
        reader.Read();
        return reader.TokenType == JsonTokenType.EndArray ? default : JsonSerializer.Deserialize(ref reader, typeInfo);
    }
}
