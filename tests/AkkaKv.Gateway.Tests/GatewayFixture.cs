using System.Buffers;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using AkkaKv.Core;
using AkkaKv.Core.Operations;
using AkkaKv.Polling;
using AkkaKv.Resp;
using AkkaKv.TestSupport;

namespace AkkaKv.Gateway.Tests;

/// <summary>A gateway on a free port in front of a fake replica, and clients of it.</summary>
internal sealed class GatewayFixture : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("gateway");
    private readonly List<RawClient> _clients = [];
    private readonly CertificateFolder? _own;
    private readonly CertificateFolder? _certificates;

    /// <param name="change">What is not as usual.</param>
    /// <param name="certificates">Of who signs certificates: then clients speak TLS. Null for what <see cref="IsSecure"/> says.</param>
    /// <param name="level">The feature level of the cluster.</param>
    public GatewayFixture(
        Func<GatewaySettings, GatewaySettings>? change = null, CertificateFolder? certificates = null, int level = FeatureLevel.Current)
    {
        Replica.Level = level;
        _own = certificates is null && IsSecure ? new CertificateFolder() : null;
        _certificates = certificates ??= _own;
        var settings = new GatewaySettings
        {
            Endpoint = new IPEndPoint(IPAddress.Loopback, 0),
            ClientEndpoints = ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"],
        };
        if (certificates?.Write("server") is var (certificate, key))
            settings = settings with { Certificate = new ServerCertificate(certificate, key, certificates.AuthorityFile) };
        settings = change?.Invoke(settings) ?? settings;
        var keyValue = _system.ActorOf(Replica.Props(), "key-value");
        Gateway = _system.ActorOf(TcpGatewayActor.Props(settings, Replica, keyValue), "gateway");
        var bound = Gateway.Ask<GatewayMessage>(new GatewayMessage.GetBound(), RawClient.Patience).GetAwaiter().GetResult();
        Endpoint = Assert.IsType<GatewayMessage.Bound>(bound).Endpoint;
        Context = settings.Statistics.Gateway!;
    }

    /// <summary>These tests are built twice; the second time all clients speak TLS.</summary>
    public static bool IsSecure { get; } = typeof(GatewayFixture).Assembly.GetName().Name == "AkkaKv.Gateway.Tls.Tests";

    public FakeReplica Replica { get; } = new();

    public IActorRef Gateway { get; }

    public IPEndPoint Endpoint { get; }

    public GatewayContext Context { get; }

    /// <summary>How a client speaks TLS with it; null for plain TCP.</summary>
    public SslClientAuthenticationOptions? Tls() => _certificates?.ClientOptions();

    public RawClient Connect()
    {
        var client = new RawClient(Endpoint, Tls());
        _clients.Add(client);
        return client;
    }

    /// <summary>Sends a command, and comes back when the client waits.</summary>
    public RawClient Wait(string command, RawClient? client = null)
    {
        client ??= Connect();
        using var other = new RawClient(Endpoint, Tls());
        var waiting = Waiting(other);
        client.Send(command + "\r\n");
        Assert.True(SpinWait.SpinUntil(() => Waiting(other) > waiting, RawClient.Patience));
        return client;
    }

    /// <summary>Asserts that a leader at this feature level would accept every request that the gateway has submitted.</summary>
    public void AssertLogIsValidAt(int level)
    {
        lock (Replica.Entries)
            Assert.All(Replica.Entries.Skip(1), entry => Assert.True(RequestCodec.Validate(entry.Payload.Span, new(), level)));
    }

    /// <summary>How many clients wait for keys.</summary>
    public static int Waiting(RawClient client) => int.Parse(
        client.Ask("INFO", "clients").Text.Split("blocked_clients:")[1].Split('\r')[0], CultureInfo.InvariantCulture);

    public void Dispose()
    {
        Replica.Gate.Set();
        Replica.StoreGate.Set();
        _clients.ForEach(client => client.Dispose());
        _system.Terminate().Wait(RawClient.Patience);
        _own?.Dispose();
    }
}

/// <summary>A client that sees the bytes. Everything it waits for has a generous limit.</summary>
internal sealed class RawClient : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ReplyReader _reader = new();
    private byte[] _input = new byte[64 * 1024];
    private int _start;
    private int _end;

    private readonly Stream _stream;

    /// <param name="endpoint">Of the gateway.</param>
    /// <param name="tls">How to speak TLS; null for plain TCP.</param>
    /// <param name="from">Its own address; null for any.</param>
    public RawClient(IPEndPoint endpoint, SslClientAuthenticationOptions? tls = null, IPAddress? from = null)
    {
        Socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = (int)Patience.TotalMilliseconds,
            SendTimeout = (int)Patience.TotalMilliseconds,
        };
        if (from is not null)
            Socket.Bind(new IPEndPoint(from, 0));
        Socket.Connect(endpoint);
        _stream = new NetworkStream(Socket, ownsSocket: true);
        if (tls is null)
            return;
        var secure = new SslStream(_stream);
        secure.AuthenticateAsClient(tls);
        _stream = secure;
    }

    public Socket Socket { get; }

    private ReadOnlySpan<byte> Unread => _input.AsSpan(_start, _end - _start);

    /// <summary>Sends these characters as they are, a byte each.</summary>
    public void Send(string wire) => Send(Encoding.Latin1.GetBytes(wire));

    public void Send(ReadOnlySpan<byte> bytes) => _stream.Write(bytes);

    /// <summary>Says that it will send no more.</summary>
    public void EndSending()
    {
        (_stream as SslStream)?.ShutdownAsync().GetAwaiter().GetResult();
        Socket.Shutdown(SocketShutdown.Send);
    }

    /// <returns>How many bytes; 0 when the server has hung up.</returns>
    public int Receive(byte[] room) => _stream.Read(room);

    /// <summary>Sends a command and returns its reply as a short text: see <see cref="RespValue.ToString"/>.</summary>
    public string Do(params ReadOnlySpan<string> arguments) => Ask(arguments).ToString();

    /// <summary>Runs a script: commands and, behind an arrow, their replies.</summary>
    public void Run(params string[] lines)
    {
        foreach (var line in lines)
        {
            var parts = line.Split(" => ");
            Assert.Equal(line, parts[0] + " => " + Do(parts[0].Split(' ')));
        }
    }

    public RespValue Ask(params ReadOnlySpan<string> arguments)
    {
        var request = new ArrayBufferWriter<byte>();
        RequestWriter.Write(request, arguments);
        Send(Encoding.Latin1.GetString(request.WrittenSpan));
        return Read();
    }

    public RespValue Read()
    {
        while (true)
        {
            var status = _reader.Read(Unread, out var value, out var consumed);
            Assert.NotEqual(OperationStatus.InvalidData, status);
            if (status == OperationStatus.Done)
            {
                _start += consumed;
                return value!;
            }

            Assert.True(Receive(), "The server hung up.");
        }
    }

    /// <summary>Reads exactly these bytes.</summary>
    public void Expect(string wire)
    {
        while (Unread.Length < wire.Length)
            Assert.True(Receive(), $"The server hung up after {Encoding.Latin1.GetString(Unread)}");
        Assert.Equal(wire, Encoding.Latin1.GetString(Unread[..wire.Length]));
        _start += wire.Length;
    }

    /// <summary>Reads until the server hangs up, and returns what it said before.</summary>
    public string ReadToEnd()
    {
        while (Receive())
        {
        }

        var text = Encoding.Latin1.GetString(Unread);
        _start = _end;
        return text;
    }

    public void Dispose() => Socket.Dispose();

    private bool Receive()
    {
        try
        {
            if (_end == _input.Length)
                MakeRoom();
            var received = _stream.Read(_input.AsSpan(_end));
            _end += received;
            return received > 0;
        }
        catch (IOException failure) when (failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            return false;
        }
    }

    private void MakeRoom()
    {
        var input = Unread.Length > _input.Length / 2 ? new byte[2 * _input.Length] : _input;
        Unread.CopyTo(input);
        (_input, _start, _end) = (input, 0, _end - _start);
    }
}
