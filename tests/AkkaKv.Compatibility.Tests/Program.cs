using AkkaKv.Compatibility.Tests.Recording;
using AkkaKv.Compatibility.Tests.Upgrade;

switch (args)
{
    case ["record", var build, var fixtures, var name]:
        return await TestScope.RunProgramAsync("record", () => Task.Run(() => Record(new ServerBuild(build), fixtures, $"{name}.zip")));
    case ["record-odd", var build, var archive]:
        OddDataRecorder.Record(new ServerBuild(build), archive);
        return 0;
    case ["upgrade", var build]:
        return await TestScope.RunProgramAsync("upgrade", () => Task.Run(() => RollingUpgrade.Run(new ServerBuild(build))));
    default:
        Console.Error.WriteLine(
            "Usage: record BUILD-DIRECTORY FIXTURES-DIRECTORY NAME | record-odd BUILD-DIRECTORY ARCHIVE | upgrade BUILD-DIRECTORY");
        return 2;
}

static void Record(ServerBuild build, string fixtures, string archive)
{
    TieringRecorder.Record(build, Path.Combine(fixtures, TieringRecorder.Folder, archive));
    SeriesRecorder.Record(build, Path.Combine(fixtures, SeriesRecorder.Folder, archive));
    MaintenanceRecorder.Record(build, Path.Combine(fixtures, "Maintenance", archive));
    DeploymentRecorder.Record(build, Path.Combine(fixtures, "Deployments", archive));
    FixtureRecorder.Record(build, Path.Combine(fixtures, archive));
}
