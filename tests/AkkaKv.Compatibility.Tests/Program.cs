using AkkaKv.Compatibility.Tests.Recording;
using AkkaKv.Compatibility.Tests.Upgrade;

switch (args)
{
    case ["record", var build, var fixtures, var name]:
        TieringRecorder.Record(new ServerBuild(build), Path.Combine(fixtures, TieringRecorder.Folder, $"{name}.zip"));
        SeriesRecorder.Record(new ServerBuild(build), Path.Combine(fixtures, SeriesRecorder.Folder, $"{name}.zip"));
        MaintenanceRecorder.Record(new ServerBuild(build), Path.Combine(fixtures, "Maintenance", $"{name}.zip"));
        DeploymentRecorder.Record(new ServerBuild(build), Path.Combine(fixtures, "Deployments", $"{name}.zip"));
        FixtureRecorder.Record(new ServerBuild(build), Path.Combine(fixtures, $"{name}.zip"));
        return 0;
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
