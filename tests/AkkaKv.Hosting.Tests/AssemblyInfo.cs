// Most of these tests wait for timers and peers, and use little CPU time.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
