using System.ComponentModel;
using AkkaKv.Polling;

namespace AkkaKv.Hosting;

/// <summary>The TLS settings: the section <c>akkakv.tls</c>.</summary>
public sealed record TlsOptions
{
    private const string Section = "akkakv.tls";

    /// <summary>The PEM file with the server's certificate; empty disables TLS.</summary>
    public string CertificateFile { get; init; } = "";

    /// <summary>The PEM file with the certificate's private key.</summary>
    public string KeyFile { get; init; } = "";

    /// <summary>The PEM file with the CAs that peer and client certificates must chain to; empty for the system trust store.</summary>
    public string CaFile { get; init; } = "";

    /// <summary>The former name of <see cref="CaFile"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string AuthorityFile
    {
        get => CaFile;
        init => CaFile = value;
    }

    /// <summary>Whether clients must use TLS.</summary>
    public bool Clients { get; init; }

    /// <summary>Whether clients must present a certificate. Requires <see cref="Clients"/> and <see cref="CaFile"/>.</summary>
    public bool ClientCertificates { get; init; }

    /// <summary>Loads the certificate files; returns null if TLS is not configured.</summary>
    /// <exception cref="ConfigurationProblemException">A file is invalid, or a required setting is missing.</exception>
    internal ServerCertificate? Open()
    {
        if (CertificateFile.Length == 0)
        {
            return this == new TlsOptions() ? null
                : throw ConfigurationProblemException.ForKey($"{Section}.certificate-file", "required when any other tls setting is used");
        }

        if (KeyFile.Length == 0)
            throw ConfigurationProblemException.ForKey($"{Section}.key-file", "required when tls.certificate-file is set");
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
