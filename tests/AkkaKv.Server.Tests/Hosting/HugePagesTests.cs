using System.Runtime.InteropServices;
using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Tests.Hosting;

public sealed class HugePagesTests
{
    private const int PageBytes = HugePages.PageBytes;

    [SkippableFact]
    public void Only_ranges_that_are_resident_as_a_whole_are_merged()
    {
        var isSupported = HugePages.MustBeRequested && Environment.OSVersion.Version >= new Version(6, 1);
        Prerequisite.Require(isSupported ? null : "It needs Linux 6.1 or later, with transparent_hugepage=madvise.");

        // The C library maps this much afresh, so none of it is resident.
        var memory = Marshal.AllocHGlobal(64 * PageBytes);
        try
        {
            var start = (memory + PageBytes) / PageBytes * PageBytes;
            var untouched = PageBytes + (7 * Environment.SystemPageSize);
            for (var offset = 0; offset < 3 * PageBytes; offset += Environment.SystemPageSize)
            {
                if (offset != untouched)
                    Marshal.WriteInt32(start, offset, offset);
            }

            Assert.Equal(2, HugePages.Merge((ulong)start - 1, (ulong)start + (4 * PageBytes)));
            Assert.Equal(2 * PageBytes, Marshal.ReadInt32(start, 2 * PageBytes));
        }
        finally
        {
            Marshal.FreeHGlobal(memory);
        }
    }
}
