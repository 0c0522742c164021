using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace AkkaKv.Cli;

/// <summary>Enables ANSI escape sequences and UTF-8 output in the Windows console.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsConsole
{
    private const int StandardOutput = -11;
    private const int VirtualTerminal = 4;

    public static void Prepare()
    {
        Console.OutputEncoding = Encoding.UTF8;
        var output = GetStandardHandle(StandardOutput);
        if (GetMode(output, out var mode) != 0)
            _ = SetMode(output, mode | VirtualTerminal); // Older consoles fail here, and print the sequences literally.
    }

    [DllImport("kernel32", EntryPoint = "GetStdHandle")]
    private static extern nint GetStandardHandle(int which);

    [DllImport("kernel32", EntryPoint = "GetConsoleMode")]
    private static extern int GetMode(nint console, out int mode);

    [DllImport("kernel32", EntryPoint = "SetConsoleMode")]
    private static extern int SetMode(nint console, int mode);
}
