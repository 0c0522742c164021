namespace AkkaKv.Testing;

internal static class HttpProbes
{
    /// <summary>Returns the content of a page; null if the server reports a failure or does not reply.</summary>
    public static async Task<string?> TryGetStringAsync(this HttpClient http, Uri page)
    {
        try
        {
            using var response = await http.GetAsync(page);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return null;
        }
    }
}
