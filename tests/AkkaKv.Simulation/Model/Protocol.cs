using System.Numerics;

namespace AkkaKv.Simulation.Model;

/// <summary>
/// Rules R1 to R8 and R10 to R12 for one register, as state transitions. <see cref="Try"/> checks that a step is enabled before it changes
/// anything.
/// </summary>
internal sealed partial class Protocol : IModel
{
    private readonly Bounds _bounds;
    private readonly ModelMutant _mutant;
    private readonly ModelStep[] _steps;

    public Protocol(Bounds bounds)
    {
        bounds.Validate();
        _bounds = bounds;
        _mutant = bounds.Mutant;
        _steps = [.. AllSteps()];
    }

    /// <summary>Every step that could ever happen within the bounds.</summary>
    public ReadOnlySpan<ModelStep> Steps => _steps;

    public Bounds Bounds => _bounds;

    public ModelState View(Span<byte> bytes) => new(bytes, _bounds.Replicas);

    /// <summary>Creates the initial state: all servers have just started with empty logs, and their heartbeat ages are zero.</summary>
    public byte[] Initial()
    {
        var bytes = new byte[ModelState.Size(_bounds)];
        foreach (var step in _bounds.Established ? StepsToEstablishLeader() : [])
        {
            if (!TryStep(bytes, step)) throw new InvalidOperationException($"The first leader cannot be established: {step}.");
        }

        Normalize(View(bytes));
        return bytes;
    }

    public ReadOnlySpan<ModelStep> StepsFrom(byte[] state) => _steps;

    public bool TryStep(byte[] state, ModelStep step)
    {
        if (!Try(View(state), step)) return false;
        Normalize(View(state));
        return true;
    }

    string? IModel.FindViolation(byte[] state) => FindViolation(View(state));

    string IModel.Describe(byte[] state) => Describe(View(state));

    public override string ToString() => _bounds.ToString();

    /// <summary>Returns the steps that establish the first leader, with the promises of all replicas.</summary>
    public IEnumerable<ModelStep> StepsToEstablishLeader()
    {
        var owner = _bounds.Owners[0];
        yield return new ModelStep(StepKind.Start, 1, owner);
        foreach (var replica in Others(owner)) yield return new ModelStep(StepKind.Promise, 1, replica);
        yield return new ModelStep(StepKind.Adopt, 1, owner, (1 << _bounds.Replicas) - 1);
        foreach (var replica in Others(owner)) yield return new ModelStep(StepKind.Replicate, 1, replica, 1);
        if (_bounds.SyncsLate)
        {
            foreach (var replica in Others(owner)) yield return new ModelStep(StepKind.Sync, 0, replica);
        }

        yield return new ModelStep(StepKind.Commit, 1, owner, 1);
    }

    /// <summary>Takes a step if it is enabled.</summary>
    /// <returns>False if the step is not enabled; the state is then unchanged.</returns>
    public bool Try(ModelState state, ModelStep step)
    {
        var (_, epoch, replica, argument) = step;
        return step.Kind switch
        {
            StepKind.Tick => Tick(state),
            StepKind.Start => Start(state, epoch, argument),
            StepKind.Promise => Promise(state, epoch, replica),
            StepKind.Adopt => Adopt(state, epoch, argument),
            StepKind.Write => Write(state, epoch),
            StepKind.Replicate => Replicate(state, epoch, replica, argument),
            StepKind.Sync => Sync(state, replica),
            StepKind.Commit => Commit(state, epoch, argument),
            StepKind.SendHeartbeat => SendHeartbeat(state, epoch),
            StepKind.Heartbeat => Heartbeat(state, epoch, replica, argument),
            StepKind.Grant => Grant(state, epoch, replica, argument),
            StepKind.Lease => Lease(state, epoch, replica, argument),
            StepKind.Received => Received(state, epoch, replica),
            StepKind.Revoke => Revoke(state, epoch, replica),
            StepKind.Revoked => Revoked(state, epoch, replica),
            StepKind.RevokeAnswer => RevokeAnswer(state, epoch, replica),
            StepKind.Readmit => Readmit(state, epoch, replica),
            StepKind.Read => Read(state, epoch),
            StepKind.Restart => Restart(state, replica),
            StepKind.LoseDisk => LoseDisk(state, replica),
            _ => Seed(state, epoch, replica),
        };
    }

    private IEnumerable<int> Others(int owner) => Enumerable.Range(0, _bounds.Replicas).Where(replica => replica != owner);

    private IEnumerable<ModelStep> AllSteps()
    {
        if (_bounds.HasLeases) yield return new ModelStep(StepKind.Tick);
        for (var replica = 0; replica < _bounds.Replicas; replica++)
        {
            if (_bounds.SyncsLate) yield return new ModelStep(StepKind.Sync, 0, replica);
            if (_bounds.Restarts > 0) yield return new ModelStep(StepKind.Restart, 0, replica);
            if (_bounds.Losses > 0) yield return new ModelStep(StepKind.LoseDisk, 0, replica);
        }

        for (var epoch = 1; epoch <= _bounds.Epochs; epoch++)
        {
            foreach (var step in StepsOfLeader(epoch)) yield return step;
            for (var replica = 0; replica < _bounds.Replicas; replica++)
            {
                foreach (var step in StepsWithReplica(epoch, replica)) yield return step;
            }
        }
    }

    private IEnumerable<ModelStep> StepsOfLeader(int epoch)
    {
        var owner = _bounds.Owners[epoch - 1];
        yield return new ModelStep(StepKind.Start, epoch, owner);
        for (var ordinal = 0; ordinal < _bounds.Replicas && _bounds.Losses > 0; ordinal++)
            yield return new ModelStep(StepKind.Start, epoch, owner, ordinal + 1);
        for (var quorum = 1; quorum < 1 << _bounds.Replicas; quorum++)
        {
            if (BitOperations.PopCount((uint)quorum) >= _bounds.Majority && (quorum >> owner & 1) != 0)
                yield return new ModelStep(StepKind.Adopt, epoch, owner, quorum);
        }

        if (_bounds.Writes > 0) yield return new ModelStep(StepKind.Write, epoch, owner);
        for (var index = 1; index <= _bounds.Epochs + _bounds.Writes; index++)
        {
            yield return new ModelStep(StepKind.Commit, epoch, owner, index);
        }

        if (_bounds.Heartbeats[epoch - 1] > 0) yield return new ModelStep(StepKind.SendHeartbeat, epoch, owner);
        if (_bounds.Reads > 0) yield return new ModelStep(StepKind.Read, epoch, owner);
    }

    private IEnumerable<ModelStep> StepsWithReplica(int epoch, int replica)
    {
        yield return new ModelStep(StepKind.Promise, epoch, replica);
        for (var index = 1; index <= _bounds.Epochs + _bounds.Writes; index++)
            yield return new ModelStep(StepKind.Replicate, epoch, replica, index);
        for (var sequence = 1; sequence <= _bounds.Heartbeats[epoch - 1]; sequence++)
        {
            yield return new ModelStep(StepKind.Heartbeat, epoch, replica, sequence);
            yield return new ModelStep(StepKind.Grant, epoch, replica, sequence);
            yield return new ModelStep(StepKind.Lease, epoch, replica, sequence);
        }

        if (_bounds.CountReceived) yield return new ModelStep(StepKind.Received, epoch, replica);
        if (_bounds.Losses > 0) yield return new ModelStep(StepKind.Seed, epoch, replica);
        if (_bounds.Revokes == 0) yield break;
        yield return new ModelStep(StepKind.Revoke, epoch, replica);
        yield return new ModelStep(StepKind.Revoked, epoch, replica);
        yield return new ModelStep(StepKind.RevokeAnswer, epoch, replica);
        yield return new ModelStep(StepKind.Readmit, epoch, replica);
    }
}
