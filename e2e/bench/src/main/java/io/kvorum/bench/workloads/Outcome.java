package io.kvorum.bench.workloads;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// What a workload cost one system.
///
/// @param phases the steps that it served, in order
/// @param failure why it did not serve the next one
/// @param died whether the member's process ended
record Outcome(List<Phase> phases, Optional<String> failure, boolean died) {

  /// The figures of a step. CPU time and bytes include the background work that followed it.
  ///
  /// @param compilerMillis the time of the JVM's compilers, which `cpuMillis` leaves out
  record Phase(
      Step step,
      double cpuMillis,
      double compilerMillis,
      double wallMillis,
      double diskMegabytes,
      long digest) {

    Phase least(Phase other) {
      return new Phase(
          step,
          Math.min(cpuMillis, other.cpuMillis),
          Math.min(compilerMillis, other.compilerMillis),
          Math.min(wallMillis, other.wallMillis),
          Math.min(diskMegabytes, other.diskMegabytes),
          other.digest);
    }
  }

  /// The lower figures of two attempts, with the answers and the failure of the later one.
  Outcome and(Outcome later) {
    var least = new ArrayList<>(later.phases);
    for (int i = 0; i < Math.min(phases.size(), least.size()); i++) {
      least.set(i, phases.get(i).least(least.get(i)));
    }
    return new Outcome(least, later.failure, later.died);
  }
}
