using AkkaKv.Server.Hosting;

namespace AkkaKv.Server.Tests.Commands;

/// <summary>Reads limits from a copy of the kernel's files. <c>.ci/machines</c> starts servers in real cgroups.</summary>
public sealed class ControlGroupTests
{
    [SkippableTheory]
    [InlineData("0::/a/b", "/", "max", "max", "max", null)]
    [InlineData("0::/a/b", "/", "max", "max", "500", 500L)]
    [InlineData("0::/a/b", "/", "max", "400", "500", 400L)]
    [InlineData("0::/a", "/", "max", "400", "300", 400L)]
    [InlineData("0::/", "/", "600", "400", "300", 600L)]
    [InlineData("0::/pod/a", "/pod", "600", "400", "300", 400L)]
    [InlineData("0::/other/a", "/pod", "600", "400", "300", null)]
    [InlineData("4:memory:/a/b", "/", "600", "400", "300", null)]
    public void Lowest_limit_of_the_group_and_its_ancestors_counts(string group, string root, string top, string a, string b, long? limit)
    {
        Prerequisite.RequireLinux("the paths of cgroups");
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.At("groups/a/b"));
        folder.Write("cgroup", $"{group}\n");
        folder.Write("mountinfo", $"20 1 8:1 / / rw - ext4 /dev/sda1 rw\n30 20 0:26 {root} {folder.At("groups")} rw - cgroup2 none rw\n");
        folder.Write("groups/memory.high", $"{top}\n");
        folder.Write("groups/a/memory.high", $"{a}\n");
        folder.Write("groups/a/b/memory.high", $"{b}\n");

        Assert.Equal(limit, ControlGroup.ReadHighLimit(folder.Root));
    }
}
