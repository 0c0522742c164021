using AkkaKv.Compatibility.Tests.Recording;
using AkkaKv.Compatibility.Tests.Servers;
using AkkaKv.Compatibility.Tests.Upgrade;

switch (args)
{
    case ["record", var build, var archive]:
        FixtureRecorder.Record(new ServerBuild(build), archive);
        return 0;
    case ["record-deployment", var build, var archive]:
        DeploymentRecorder.Record(new ServerBuild(build), archive);
        return 0;
    case ["upgrade", var build]:
        RollingUpgrade.Run(new ServerBuild(build));
        return 0;
    default:
        Console.Error.WriteLine("Usage: record|record-deployment BUILD-DIRECTORY FIXTURE.zip | upgrade BUILD-DIRECTORY");
        return 2;
}
