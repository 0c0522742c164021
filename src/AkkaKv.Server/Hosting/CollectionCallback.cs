namespace AkkaKv.Server.Hosting;

/// <summary>
/// Calls an action on the finalizer thread after each garbage collection, until the process exits. No instance is referenced, and each
/// finalizer allocates the next instance.
/// </summary>
internal sealed class CollectionCallback
{
    private readonly Action _action;

    private CollectionCallback(Action action) => _action = action;

    ~CollectionCallback()
    {
        _action();
        Register(_action);
    }

    public static void Register(Action action) => _ = new CollectionCallback(action);
}
