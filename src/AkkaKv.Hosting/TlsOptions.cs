using System.ComponentModel;
using AkkaKv.Polling;

namespace AkkaKv.Hosting;

/// <summary>How connections to a server are protected: the section <c>akkakv.tls</c>.</summary>
public sealed record TlsOptions
{
    private const string Section = "akkakv.tls";

    /// <summary>The server's certificate in PEM; empty for no TLS at all.</summary>
    public string CertificateFile { get; init; } = "";

    /// <summary>Its private key in PEM.</summary>
    public string KeyFile { get; init; } = "";

    /// <summary>Who must have signed the certificates of others, in PEM; empty for whom this machine trusts.</summary>
    public string CaFile { get; init; } = "";

    /// <summary>The former name of <see cref="CaFile"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string AuthorityFile
    {
        get => CaFile;
        init => CaFile = value;
    }

    /// <summary>Clients must speak TLS.</summary>
    public bool Clients { get; init; }

    /// <summary>They must have a certificate, too.</summary>
    public bool ClientCertificates { get; init; }

    /// <summary>What the files hold; null when there are none.</summary>
    /// <exception cref="ConfigurationProblemException">They cannot be used, or a setting lacks another one.</exception>
    internal ServerCertificate? Open()
    {
        if (CertificateFile.Length == 0)
        {
            return this == new TlsOptions() ? null
                : throw ConfigurationProblemException.ForKey($"{Section}.certificate-file", "without one, nothing else of TLS can be set");
        }

        if (KeyFile.Length == 0)
            throw ConfigurationProblemException.ForKey($"{Section}.key-file", "the certificate needs its private key");
        if (ClientCertificates && (!Clients || CaFile.Length == 0))
            throw ConfigurationProblemException.ForKey($"{Section}.client-certificates", "requires tls.clients = on and tls.ca-file");
        try
        {
            return new ServerCertificate(CertificateFile, KeyFile, CaFile);
        }
        catch (IOException failure)
        {
            throw new ConfigurationProblemException($"{Section}: {failure.Message}", failure);
        }
    }
}
