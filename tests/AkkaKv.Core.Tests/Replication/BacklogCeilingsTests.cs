using AkkaKv.Core.Replication;

namespace AkkaKv.Core.Tests.Replication;

/// <summary>Tests the backlogs up to which writes are sent while eviction is paced (rule R23).</summary>
public sealed class BacklogCeilingsTests
{
    private const long MiB = 1024 * 1024;
    private const long Round = 64 * 1024;
    private const long Lag = 8 * MiB;

    private readonly BacklogCeilings _ceilings = new(ProtocolRules.Default);
    private EvictionBacklog _backlog = new(Max: 1_000 * MiB, Lag, Bytes: 0, Freed: default, IsPaced: true);

    private bool ShortMayPass => _backlog.Bytes <= _ceilings.Short;

    private bool LongMayPass => _backlog.Bytes <= _ceilings.Long;

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Temporary_value_after_a_lowered_limit_holds_no_short_write(bool isEvicted, bool isSeen)
    {
        Change(lowered: 100 * MiB);
        if (isSeen) Change(written: 8 * MiB);
        Assert.True(ShortMayPass);

        Change(written: isSeen ? 0 : 8 * MiB, evicted: isEvicted ? 8 * MiB : 0, expired: isEvicted ? 0 : 8 * MiB);

        Assert.True(ShortMayPass);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100 * MiB)]
    public void Large_values_after_many_small_ones_hold_only_long_writes(long lowered)
    {
        Change(lowered: lowered);
        for (var i = 0; i < 10; i++) Change(written: 1_000, evicted: 500);

        Change(written: 9 * MiB);
        Change(evicted: Round);
        Change(written: 12 * MiB);
        Change(written: 6 * MiB);
        Change(evicted: Round);

        Assert.Equal((true, false), (ShortMayPass, LongMayPass));
    }

    [Theory]
    [InlineData(1_000, 1_000, 4)]
    [InlineData(1_000, 8 * MiB, 4)]
    [InlineData(1_000, 100 * MiB, 2)]
    [InlineData(1_000, 500 * MiB, 1)]
    [InlineData(100, 30 * MiB, 3)]
    public void Exemptions_run_out_and_return_when_eviction_has_caught_up(long maxMiB, long value, int exempted)
    {
        _backlog = _backlog with { Max = maxMiB * MiB };
        for (var turn = 0; turn < 2; turn++)
        {
            while (ShortMayPass) Change(written: value);

            Assert.Equal((exempted + 1) * value, _backlog.Bytes);
            Change(evicted: _backlog.Bytes + (Lag / 2));
            Change(written: Lag / 2);
        }
    }

    /// <summary>The ceilings meet more slowly while the long one falls too.</summary>
    [Theory]
    [InlineData(0, 2)]
    [InlineData(400 * MiB, 3)]
    public void Long_writes_get_a_turn_after_a_few_short_ones_that_create_large_values(long lowered, int shortTurnsEach)
    {
        Change(lowered: lowered);
        var (shortTurns, longTurns) = (0, 0);

        while (shortTurns < 100)
        {
            var (isShortSent, isLongSent) = (ShortMayPass, LongMayPass);
            if (isShortSent) Change(written: MiB);
            if (isLongSent) Change(written: 300_000);
            Change(evicted: Round);
            (shortTurns, longTurns) = (shortTurns + (isShortSent ? 1 : 0), longTurns + (isLongSent ? 1 : 0));
        }

        Assert.InRange(longTurns, (shortTurns / shortTurnsEach) - 5, shortTurns / shortTurnsEach);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(400 * MiB)]
    public void Long_writes_one_after_another_never_hold_a_short_write(long lowered)
    {
        Change(lowered: lowered);

        for (var turn = 0; turn < 30; turn++)
        {
            Change(written: 4 * MiB);
            for (; !LongMayPass; Change(written: 100, evicted: Round)) Assert.True(ShortMayPass);
        }
    }

    [Fact]
    public void Lowered_limit_does_not_make_a_write_large_enough_to_be_exempted()
    {
        Change(written: 16 * MiB);

        Change(written: 2 * MiB, lowered: 5 * MiB);

        Assert.False(ShortMayPass);
    }

    [Fact]
    public void Expiry_does_not_make_a_write_too_small_to_be_exempted()
    {
        Change(written: 16 * MiB);

        Change(written: 8 * MiB, expired: 5 * MiB);

        Assert.True(ShortMayPass);
    }

    [Fact]
    public void No_write_is_exempted_from_eviction_at_full_speed()
    {
        _backlog = _backlog with { IsPaced = false };

        Change(written: 8 * MiB);

        Assert.False(ShortMayPass);
    }

    /// <summary>Each writer writes whenever it may. The short one makes up for a whole round of eviction at least.</summary>
    [Theory]
    [InlineData(Round, 0)]
    [InlineData(5 * MiB, 0)]
    [InlineData(Round, 8 * MiB)]
    [InlineData(5 * MiB, 200_000)]
    public void Lowered_limit_is_reached_and_long_writes_get_turns_beside_a_saturating_writer(long shortValue, long longValue)
    {
        const long Lowered = 400 * MiB;
        Change(lowered: Lowered);
        var (turns, rounds) = (0, 0);

        for (; _ceilings.Long > 0; rounds++)
        {
            var hasTurn = LongMayPass;
            if (ShortMayPass) Change(written: shortValue);
            if (hasTurn) Change(written: longValue);
            Change(evicted: Round);
            turns += hasTurn ? 1 : 0;
            Assert.InRange(_backlog.Bytes - _ceilings.Long, -Round, (6 * shortValue) + (2 * longValue));
        }

        // The ceiling ends with the backlog, which may be a round below it.
        Assert.InRange(rounds * Round, 4 * (Lowered - Round), 4 * Lowered);
        Assert.InRange(turns, 10, rounds);
    }

    [Fact]
    public void Long_ceiling_is_the_same_at_a_server_that_applies_several_entries_at_once()
    {
        var (other, seen) = (new BacklogCeilings(ProtocolRules.Default), _backlog);
        Change(lowered: 100 * MiB);

        for (var round = 0; round < 300; round++)
        {
            if (round % 10 == 0) Follow();
            if (ShortMayPass) Change(written: 2 * Round);
            Change(evicted: Round);
        }

        Follow();
        Assert.Equal(_ceilings.Long, other.Long);

        void Follow()
        {
            other.Follow(seen, _backlog);
            seen = _backlog;
        }
    }

    private void Change(long written = 0, long evicted = 0, long expired = 0, long lowered = 0)
    {
        var last = _backlog;
        _backlog = last with
        {
            Max = last.Max - lowered,
            Bytes = last.Bytes + written + lowered - evicted - expired,
            Freed = (last.Freed.Evicted + evicted, last.Freed.Expired + expired),
        };
        _ceilings.Follow(last, _backlog);
    }
}
