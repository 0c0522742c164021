using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;

namespace AkkaKv.Server.Tests.Processes;

/// <summary>Assertions on how the key browser's route serves documents and sketches, which they write to database 1.</summary>
internal static class KeyBrowserChecks
{
    private const int Members = 20_000;

    public static async Task RunAsync(HttpClient http, RawClient client)
    {
        client.Require("SELECT", "1");
        var members = string.Join(',', Enumerable.Range(0, Members).Select(static i => $"\"m{i}\":[{i},18446744073709551615]"));
        var text = string.Concat(Enumerable.Repeat(@"\u00e9", 5000));
        client.Require("JSON.SET", "doc", "$", $$"""{"a\"b":{ {{members}} },"long":"{{text}}"}""");
        await CheckOutlinesAsync(http);
        await CheckPermissionsAsync(http, client);

        client.Require("CMS.INITBYDIM", "sketch", "1", "1");
        client.Request("CMS.INCRBY", "sketch", "item", "9007199254740993");
        var info = await PostAsync(http, new { database = 1, commands = new[] { "CMS.INFO sketch".Split(' ') } });
        Assert.Equal("""["width",1,"depth",1,"count","9007199254740993"]""", info!.ToJsonString());
    }

    private static async Task CheckOutlinesAsync(HttpClient http)
    {
        var root = (await OutlineAsync(http, "doc", []))!["children"]!;
        var (name, text) = ((string)root[0]!["name"]!, (string)root[1]!["text"]!);
        Assert.Equal((Members, 10_002), ((int)root[0]!["count"]!, (int)root[1]!["textBytes"]!));
        Assert.Equal('"' + new string('é', 2047), Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(text)));

        var page = (await OutlineAsync(http, "doc", [name], from: 12_345))!["children"]!.AsArray();
        Assert.Equal(Enumerable.Range(12_345, 100).Select(static i => $"\"m{i}\""), page.Select(static child => (string)child!["name"]!));
        Assert.Empty((await OutlineAsync(http, "doc", [name], from: Members + 1))!["children"]!.AsArray());
        Assert.Equal("18446744073709551615", (string)(await OutlineAsync(http, "doc", [name, "\"m7\"", 1]))!["text"]!);

        Assert.Null(await OutlineAsync(http, "doc", [name, "\"m7\"", 2]));
        Assert.Null(await OutlineAsync(http, "doc", ["", 0]));
        Assert.Null(await OutlineAsync(http, "absent", []));
        foreach (var step in new object?[] { -1, 0.5, null, Array.Empty<int>() })
        {
            using var response = await http.PostAsJsonAsync(new Uri("/keys", UriKind.Relative), Request("doc", [step], from: 0));
            Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        }

        using var repeatedName = new StringContent("""{"database":1,"database":1}""", Encoding.UTF8, "application/json");
        using var refusal = await http.PostAsync(new Uri("/keys", UriKind.Relative), repeatedName);
        Assert.Equal(HttpStatusCode.BadRequest, refusal.StatusCode);
    }

    private static async Task CheckPermissionsAsync(HttpClient http, RawClient client)
    {
        using var viewer = new HttpClient { BaseAddress = http.BaseAddress };
        viewer.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("viewer:secret"u8));
        foreach (var (rules, isAllowed) in new[] { ("%R~doc +@read", true), ("~other +@read", false), ("~* +@read -json.get", false) })
        {
            client.Require(["ACL", "SETUSER", "viewer", "reset", "on", ">secret", "+@connection", .. rules.Split(' ')]);

            var reply = (await OutlineAsync(viewer, "doc", []))!;

            if (isAllowed) Assert.Equal(2, (int)reply["count"]!);
            else Assert.StartsWith("NOPERM", (string)reply["error"]!, StringComparison.Ordinal);
        }
    }

    private static object Request(string key, object?[] path, int from) => new { database = 1, document = new { key, path, from } };

    private static Task<JsonNode?> OutlineAsync(HttpClient http, string key, object?[] path, int from = 0) =>
        PostAsync(http, Request(key, path, from));

    /// <summary>Returns the only reply to a request.</summary>
    private static async Task<JsonNode?> PostAsync(HttpClient http, object request)
    {
        using var response = await http.PostAsJsonAsync(new Uri("/keys", UriKind.Relative), request);
        return Assert.Single(JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!.AsArray());
    }
}
