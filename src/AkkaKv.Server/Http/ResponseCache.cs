namespace AkkaKv.Server.Http;

/// <summary>Shares the result of a query among the requests of one login, while it runs and briefly afterwards.</summary>
/// <param name="query">Takes the request's Authorization header.</param>
internal sealed class ResponseCache(Func<string, Task<string>> query)
{
    private const long CacheMilliseconds = 300;

    private readonly Lock _lock = new();
    private Task<string>? _cached;
    private string _cachedAuthorization = "";
    private long _cachedAt;

    public Task<string> GetAsync(string authorization)
    {
        lock (_lock)
        {
            var now = Environment.TickCount64;
            if (_cached is null || (_cached.IsCompleted && now - _cachedAt > CacheMilliseconds) || _cachedAuthorization != authorization)
                (_cached, _cachedAuthorization, _cachedAt) = (query(authorization), authorization, now);
            return _cached;
        }
    }
}
