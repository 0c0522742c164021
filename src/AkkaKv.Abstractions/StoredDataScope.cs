namespace AkkaKv.Hosting;

/// <summary>
/// Marks a thread while it serializes or deserializes an event or a snapshot. An embedded server that forms its own cluster lets Akka.NET's
/// general-purpose serializers work only then, and so never for a message from the network.
/// </summary>
internal readonly ref struct StoredDataScope(bool wasActive)
{
    [field: ThreadStatic]
    public static bool IsActive { get; private set; }

    public static StoredDataScope Enter()
    {
        var scope = new StoredDataScope(IsActive);
        IsActive = true;
        return scope;
    }

    public void Dispose() => IsActive = wasActive;
}
