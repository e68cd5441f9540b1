package io.kvorum.bench.workloads;

/// A figure of a phase. Below its floor it is noise, and counts as the floor.
enum Cost {
  CPU(10, "ms"),
  WALL(20, "ms"),
  DISK(1, "MB");

  final int floor;
  final String unit;

  Cost(int floor, String unit) {
    this.floor = floor;
    this.unit = unit;
  }

  double of(Outcome.Phase phase) {
    return switch (this) {
      case CPU -> phase.cpuMillis();
      case WALL -> phase.wallMillis();
      case DISK -> phase.diskMegabytes();
    };
  }
}
