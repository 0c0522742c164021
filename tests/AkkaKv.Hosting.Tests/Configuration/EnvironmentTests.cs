using AkkaKv.Hosting.Configuration;

namespace AkkaKv.Hosting.Tests.Configuration;

/// <summary>Environment variables, as substitutions in a file and as settings of their own.</summary>
public sealed class EnvironmentTests : IDisposable
{
    private const string Password = "a#b\"c\\n ${d} = 'e'";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("requirepass = ${PASS}", Password)]
    [InlineData("requirepass = old\nrequirepass = ${?PASS}", Password)]
    [InlineData("requirepass = old\nrequirepass = ${?UNSET}, lease = 1s", "old")]
    [InlineData("requirepass = ${?UNSET}", "")]
    [InlineData("requirepass = \"<\"${PASS}${?UNSET}\">\"", $"<{Password}>")]
    [InlineData("reads = lease\nrequirepass = ${akkakv.reads}-${?akkakv.reads}", "lease-lease")]
    public void Substitution_is_replaced_with_the_literal_value(string settings, string password)
    {
        var options = Load(Sample.With(settings), $"PASS={Password}");

        Assert.Equal(password, options.Requirepass);
        Assert.Empty(options.Source.Warnings);
    }

    [Fact]
    public void Substitution_works_in_a_server_and_in_the_akka_section()
    {
        var options = Load(
            """
            akkakv.servers = [{ id = 1, host = ${HOST}, cluster-port = 1, client-port = ${PORT}, http-port = 3, stream-port = ${?UNSET} }]
            akka.cluster.roles = [a, ${?UNSET}, ${HOST}]
            """,
            "HOST=::1", "PORT=2");

        Assert.Equal(new ServerEndpoint(1, "::1", 1, 2) { HttpPort = 3 }, Assert.Single(options.Servers));
        Assert.Equal(["a", "::1"], options.AkkaConfig.GetStringList("akka.cluster.roles"));
    }

    [Theory]
    [InlineData("requirepass = ${UNSET}", "no environment variable or setting is named UNSET")]
    [InlineData("requirepass = ${akkakv.requirepass}x", "the value refers to itself")]
    [InlineData("requirepass = ${akkakv.reads}\nreads = ${akkakv.requirepass}", "the value refers to itself")]
    public void Unresolvable_substitution_is_an_error(string settings, string problem) =>
        Assert.Equal($"test: line 7: akkakv.requirepass: {problem}", ErrorOf(Sample.With(settings)));

    [Fact]
    public void Variables_alone_configure_a_cluster()
    {
        var options = Load(
            "", "AKKAKV_SERVERS=kv1, kv2,::1", "AKKAKV_SERVERS_CLIENT_PORT=7000", "AKKAKV_SERVERS_2_CLIENT_PORT=7002",
            "AKKAKV_INSECURE_CLUSTER=true", "AKKAKV_MAX_MEMORY=1gb", "AKKAKV_TRACES_ONE_IN=7",
            $"AKKAKV_REQUIREPASS_FILE={_folder.Write("password", $"\uFEFF{Password} \r\n")}");

        Assert.Equal(["kv1:7000", "kv2:7002", "[::1]:7000"], options.Servers.Select(server => server.FormatAddress(server.ClientPort)));
        Assert.Equal([1, 2, 3], options.Servers.Select(server => server.Id));
        Assert.Equal((true, 1L << 30, 7), (options.InsecureCluster, options.MaxMemory, options.Traces.OneIn));
        Assert.Equal($"{Password} ", options.Requirepass);
        Assert.Empty(options.Source.Warnings);
    }

    [Fact]
    public void Every_setting_has_a_variable()
    {
        var names = AkkaConfigFactory.LoadEmbedded("akkakv.conf").GetConfig("akkakv").AsEnumerable()
            .SelectMany(setting => setting.Value.IsObject()
                ? setting.Value.GetObject().Items.Keys.Select(key => $"{setting.Key}-{key}")
                : [setting.Key])
            .Select(path => $"AKKAKV_{path.ToUpperInvariant().Replace('-', '_')}");

        Assert.All(names, name =>
            Assert.Matches($"^{name}_FILE: .*: no-such-file cannot be read", ErrorOf(Sample.With(""), $"{name}_FILE=no-such-file")));
    }

    [Fact]
    public void Variable_overrides_the_file_even_under_a_former_name()
    {
        var options = Load(Sample.With("max-clients = 7\nlog-kept = 1GiB"), "AKKAKV_MAX_CLIENTS=8", "AKKAKV_LOG_RETENTION=2GiB");

        Assert.Equal((8, 2L << 30), (options.MaxClients, options.LogRetention));
        Assert.Equal(["AKKAKV_LOG_RETENTION", "AKKAKV_MAX_CLIENTS"], options.Source.Variables.ToArray());
    }

    [Fact]
    public void Variables_of_Kubernetes_and_of_the_program_are_no_settings()
    {
        var options = Load(
            Sample.With(""), "AKKAKV_PORT=tcp://10.0.0.1:6379", "AKKAKV_PORT_6379_TCP_ADDR=10.0.0.1", "AKKAKV_SERVICE_HOST=10.0.0.1",
            "AKKAKV_SERVICE_PORT_CLIENTS=6379", "AKKAKV_SERVERS_CLIENT_PORT=tcp://[fd00::1]:6379", "AKKAKV_SERVER=1", "AKKAKV_AUTH=a",
            "AKKAKV_SUPERVISED=1");

        Assert.Empty(options.Source.Warnings);
        Assert.Empty(options.Source.Variables);
    }

    [Theory]
    [InlineData("AKKAKV_MAXMEMORY=1gb", "AKKAKV_MAXMEMORY: no setting has this name, so the variable is ignored; use AKKAKV_MAX_MEMORY")]
    [InlineData("AKKAKV_REQUIREPASS=", "AKKAKV_REQUIREPASS: the variable is empty, and is ignored")]
    [InlineData("AKKAKV_REQUIREPASS=\"hunter\"", "AKKAKV_REQUIREPASS: the quotes are part of the value; a variable needs none")]
    [InlineData("AKKAKV_CLIENT_IDLE_TIMEOUT=300", "AKKAKV_CLIENT_IDLE_TIMEOUT: akkakv.client-idle-timeout: a number without a unit")]
    [InlineData("PASS=", "test: line 7: akkakv.requirepass: the environment variable PASS is empty")]
    public void Doubtful_variable_gets_a_warning(string variable, string warning) => Assert.StartsWith(
        warning, Assert.Single(Load(Sample.With("requirepass = ${?PASS}"), variable).Source.Warnings), StringComparison.Ordinal);

    [Theory]
    [InlineData("AKKAKV_LEASE: akkakv.lease: invalid duration 'soon'", "AKKAKV_LEASE=soon")]
    [InlineData("AKKAKV_MAX_CLIENTS: akkakv.max-clients: must be between", "AKKAKV_MAX_CLIENTS=0")]
    [InlineData("AKKAKV_SERVERS: akkakv.servers: invalid host 'kv1:6379'", "AKKAKV_SERVERS=kv1:6379")]
    [InlineData("AKKAKV_LEASE: akkakv.lease: AKKAKV_LEASE_FILE is also set", "AKKAKV_LEASE=1s", "AKKAKV_LEASE_FILE=a")]
    public void Error_names_the_variable(string problem, params string[] variables) =>
        Assert.StartsWith(problem, ErrorOf(Sample.With(""), variables), StringComparison.Ordinal);

    [Fact]
    public void Empty_password_file_is_an_error() => Assert.EndsWith(
        "is empty", ErrorOf(Sample.With(""), $"AKKAKV_REQUIREPASS_FILE={_folder.Write("password", "\n")}"), StringComparison.Ordinal);

    [Fact]
    public void Library_reads_only_the_variables_that_the_file_names_unless_it_is_asked_to()
    {
        var file = _folder.Write("a.conf", Sample.With("requirepass = ${AKKAKV_ENVIRONMENT_TESTS}"));
        Environment.SetEnvironmentVariable("AKKAKV_ENVIRONMENT_TESTS", "secret");
        Environment.SetEnvironmentVariable("AKKAKV_TRACES_ONE_IN", "7");
        try
        {
            var (plain, overridden) = (SettingsReader.Read(file), SettingsReader.ReadWithEnvironment(file));

            Assert.Equal(("secret", 1000), (plain.Requirepass, plain.Traces.OneIn));
            Assert.Equal(("secret", 7), (overridden.Requirepass, overridden.Traces.OneIn));
        }
        finally
        {
            Environment.SetEnvironmentVariable("AKKAKV_ENVIRONMENT_TESTS", null);
            Environment.SetEnvironmentVariable("AKKAKV_TRACES_ONE_IN", null);
        }
    }

    [Theory]
    [InlineData("join = [\"kv1:6379\", \"[::1]:7002\"]")]
    [InlineData("join = \"kv1:6379,[::1]:7002\"")]
    [InlineData("join = [\"other:1\"]", "AKKAKV_JOIN=kv1:6379, [::1]:7002")]
    public void Addresses_to_join_are_a_list_or_separated_by_commas(string setting, params string[] variables) =>
        Assert.Equal(["kv1 6379", "::1 7002"], Load(Sample.With(setting), variables).Join.Select(server => $"{server.Host} {server.Port}"));

    [Theory]
    [InlineData("join = [kv1]", "invalid address 'kv1'")]
    [InlineData("join = [\"kv1:70000\"]", "invalid address")]
    [InlineData("join = [\"redis://kv1:6379\"]", "invalid address")]
    [InlineData("join = [{ host = kv1 }]", "must be a list of strings")]
    [InlineData("bootstrap-delay = 1h", "must be between")]
    public void Invalid_bootstrap_setting_is_named(string setting, string error) => Assert.Contains(error, ErrorOf(Sample.With(setting)));

    private static KeyValueStoreOptions Load(string text, params string[] variables) => SettingsReader.Load(
        ConfigurationText.From(text, "test"),
        variables.Select(variable => variable.Split('=', 2)).ToDictionary(parts => parts[0], parts => parts[1]));

    private static string ErrorOf(string text, params string[] variables) =>
        Assert.Throws<ConfigurationProblemException>(() => Load(text, variables)).Message;
}
