using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;

namespace AkkaKv.Libraries.Tests;

/// <summary>Tests the key ring that ASP.NET Core uses to protect cookies and tokens, which all applications must share.</summary>
public sealed class DataProtectionTests(LibraryFixture fixture, ITestOutputHelper output) : LibraryTestsBase(fixture, output)
{
    [Fact]
    public Task Applications_unprotect_each_others_payloads() => RunScenarioAsync(async () =>
    {
        await using var redis = await ConnectAsync();
        var key = NewName("keys");

        var payload = "";
        await UntilDoneAsync(() => Task.Run(() => payload = Protector().Protect("for your eyes only")));
        await UntilDoneAsync(() => Task.Run(() => Assert.Equal("for your eyes only", Protector().Unprotect(payload))));
        await KillServerAsync();

        await UntilDoneAsync(() => Task.Run(() => Assert.Equal("for your eyes only", Protector().Unprotect(payload))));

        // Each call creates a new application, which must load the key ring from the store.
        IDataProtector Protector()
        {
            var services = new ServiceCollection();
            services.AddDataProtection().SetApplicationName("test").PersistKeysToStackExchangeRedis(redis, key);
            return services.BuildServiceProvider().GetDataProtector("letters");
        }
    });
}
