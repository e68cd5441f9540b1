package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.LatencyHistogram;
import io.kvorum.bench.load.LoadResult;
import java.lang.management.ManagementFactory;
import java.util.OptionalDouble;

/// Measures the CPU time and disk writes since it was created.
public final class ResourceMeter {

  private final BenchCluster cluster;
  private final double cpuSeconds;
  private final double ownCpuSeconds = ownCpuSeconds();
  private final OptionalDouble writtenBytes;

  ResourceMeter(BenchCluster cluster) {
    this.cluster = cluster;
    this.cpuSeconds = cluster.cpuSeconds();
    this.writtenBytes = cluster.writtenBytes();
  }

  ComparisonResults.Measurement read(LoadResult outcome) {
    return read(outcome.ratePerSecond(), outcome.latencies(), outcome.failed());
  }

  ComparisonResults.Measurement read(
      double ratePerSecond, LatencyHistogram latencies, long failed) {
    double requests = Math.max(1, latencies.total());
    double thousands = requests / 1000;
    var measurement = new ComparisonResults.Measurement();
    OptionalDouble written = cluster.writtenBytes();
    if (writtenBytes.isPresent() && written.isPresent()) {
      measurement.with(
          BenchMetric.WRITTEN, (written.getAsDouble() - writtenBytes.getAsDouble()) / requests);
    }
    return measurement
        .with(BenchMetric.RATE, ratePerSecond)
        .with(BenchMetric.P50, latencies.percentileMillis(0.5))
        .with(BenchMetric.P99, latencies.percentileMillis(0.99))
        .with(BenchMetric.P999, latencies.percentileMillis(0.999))
        .with(BenchMetric.CPU, (cluster.cpuSeconds() - cpuSeconds) / thousands)
        .with(BenchMetric.LOAD_CPU, (ownCpuSeconds() - ownCpuSeconds) / thousands)
        .with(BenchMetric.RESIDENT, cluster.residentMegabytes())
        .with(BenchMetric.FAILED, (double) failed);
  }

  /// The CPU time of this process so far.
  public static double ownCpuSeconds() {
    return ManagementFactory.getOperatingSystemMXBean()
            instanceof com.sun.management.OperatingSystemMXBean system
        ? system.getProcessCpuTime() / 1e9
        : 0;
  }
}
