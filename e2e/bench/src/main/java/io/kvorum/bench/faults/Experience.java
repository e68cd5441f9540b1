package io.kvorum.bench.faults;

import java.util.Map;
import java.util.SortedMap;

/// What `goclient faults` has seen.
///
/// @param badSeconds the number of slow or failed calls, by the second of their start
/// @param failures the number of failed calls, by message
record Experience(
    SortedMap<Integer, Integer> badSeconds,
    Map<String, Integer> failures,
    boolean lostLock,
    int appliedTwice) {}
