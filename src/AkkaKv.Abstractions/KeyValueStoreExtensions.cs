using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.Hosting;

/// <summary>Reads and writes values as UTF-8 text and as JSON.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The JSON overloads differ in a required parameter, as JsonSerializer's do.")]
public static class KeyValueStoreExtensions
{
    internal const string NeedsReflection = "Uses reflection. Pass a JsonTypeInfo in an application that is trimmed.";

    /// <summary>Returns the value of a key decoded as UTF-8, or null if the key does not exist.</summary>
    public static async Task<string?> GetStringAsync(this IKeyValueStore store, string key, CancellationToken cancellation = default) =>
        await store.GetAsync(key, cancellation).ConfigureAwait(false) is { } value ? Encoding.UTF8.GetString(value) : null;

    /// <summary>Sets a key to a string, encoded as UTF-8.</summary>
    /// <param name="expiresAfter">The time to live, at least one millisecond; null or infinite for no expiry.</param>
    public static Task PutStringAsync(
        this IKeyValueStore store, string key, string value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default) =>
        store.PutAsync(key, CommandArgument.Utf8.GetBytes(value), expiresAfter, cancellation);

    /// <summary>Deserializes the value of a key with the default options of <see cref="JsonSerializer"/>.</summary>
    /// <returns>The default of <typeparamref name="T"/> if the key does not exist.</returns>
    /// <exception cref="JsonException">The value is not the JSON of a <typeparamref name="T"/>.</exception>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static Task<T?> GetJsonAsync<T>(this IKeyValueStore store, string key, CancellationToken cancellation = default) =>
        store.GetJsonAsync(key, DefaultTypeInfo<T>(), cancellation);

    /// <summary>Deserializes the value of a key with source-generated or customized metadata.</summary>
    /// <returns>The default of <typeparamref name="T"/> if the key does not exist.</returns>
    /// <exception cref="JsonException">The value is not the JSON of a <typeparamref name="T"/>.</exception>
    public static async Task<T?> GetJsonAsync<T>(
        this IKeyValueStore store, string key, JsonTypeInfo<T> typeInfo, CancellationToken cancellation = default) =>
        await store.GetAsync(key, cancellation).ConfigureAwait(false) is { } value ? JsonSerializer.Deserialize(value, typeInfo) : default;

    /// <summary>Sets a key to the JSON of a value, with the default options of <see cref="JsonSerializer"/>.</summary>
    /// <param name="expiresAfter">The time to live, at least one millisecond; null or infinite for no expiry.</param>
    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    public static Task PutJsonAsync<T>(
        this IKeyValueStore store, string key, T value, TimeSpan? expiresAfter = null, CancellationToken cancellation = default) =>
        store.PutJsonAsync(key, value, DefaultTypeInfo<T>(), expiresAfter, cancellation);

    /// <summary>Sets a key to the JSON of a value, with source-generated or customized metadata.</summary>
    /// <param name="expiresAfter">The time to live, at least one millisecond; null or infinite for no expiry.</param>
    public static Task PutJsonAsync<T>(
        this IKeyValueStore store, string key, T value, JsonTypeInfo<T> typeInfo, TimeSpan? expiresAfter = null,
        CancellationToken cancellation = default) =>
        store.PutAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, typeInfo), expiresAfter, cancellation);

    [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
    internal static JsonTypeInfo<T> DefaultTypeInfo<T>() => (JsonTypeInfo<T>)JsonSerializerOptions.Default.GetTypeInfo(typeof(T));
}
