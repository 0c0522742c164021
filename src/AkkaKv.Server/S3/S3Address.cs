using AkkaKv.Hosting;

namespace AkkaKv.Server.S3;

/// <summary>The parts of <c>s3://bucket/key</c>. The key is taken literally, as the AWS command line takes it.</summary>
internal sealed record S3Address(string Bucket, string Key)
{
    private const string Scheme = "s3://";

    public static bool HasScheme(string text) => text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase);

    /// <exception cref="ConfigurationProblemException">The address is invalid.</exception>
    public static S3Address Parse(string text)
    {
        // The error does not repeat the address, because it may contain a secret key.
        if (text[Scheme.Length..].Split('/', 2) is not [{ Length: > 0 } bucket, var key] || !bucket.All(IsBucketCharacter))
        {
            throw new ConfigurationProblemException(
                "Invalid S3 address: expected s3://BUCKET/KEY, or s3://BUCKET/PREFIX/ for a series. The endpoint and the credentials "
                + "belong in AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
        }

        // HTTP clients and some servers normalize such paths, which would then name another object.
        return $"/{key}".Contains("//", StringComparison.Ordinal) || key.Contains('\\', StringComparison.Ordinal)
            || key.Split('/').Any(static segment => segment is "." or "..")
            ? throw new ConfigurationProblemException(
                $"Invalid S3 address {text}: a key must not have a backslash, or a segment that is empty, '.' or '..'.")
            : new(bucket, key);
    }

    public override string ToString() => $"{Scheme}{Bucket}/{Key}";

    private static bool IsBucketCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_';
}
