package io.kvorum.node.transport.metrics;

import io.kvorum.node.net.limits.OpenFiles;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Logs;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.logging.RejectionLog;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/// Process metrics, read from `/proc` at scrape time, and the counts of rejected callers.
public final class ProcessMetrics {

  /// Field indexes in `/proc/self/stat` after the command name, starting at the process state.
  private static final int STAT_USER_TICKS = 11;

  private static final int STAT_SYSTEM_TICKS = 12;

  /// The kernel reports times to programs in hundredths of a second, whatever its own tick is.
  private static final double TICKS_PER_SECOND = 100;

  private ProcessMetrics() {}

  public static void register(PrometheusRegistry registry, Machine machine) {
    CounterWithCallback.builder()
        .name("process_cpu_seconds_total")
        .help("User and system time spent.")
        .callback(callback -> callback.call(cpuSeconds()))
        .register(registry);
    CounterWithCallback.builder()
        .name("kvorum_rejections_total")
        .help("Connections rejected by TLS, and logins with a wrong name or password.")
        .labelNames("type")
        .callback(callback -> {
          for (RejectionLog rejections : List.of(RejectionLog.CONNECTIONS, RejectionLog.LOGINS)) {
            callback.call((double) rejections.count(), rejections.what());
          }
        })
        .register(registry);
    CounterWithCallback.builder()
        .name("kvorum_protections_total")
        .help("Rejections, disconnections and delays of clients by limits that etcd lacks.")
        .labelNames("reason")
        .callback(callback -> {
          for (Protection protection : Protection.values()) {
            callback.call((double) machine.protections().count(protection), protection.label());
          }
        })
        .register(registry);
    CounterWithCallback.builder()
        .name("kvorum_log_lines_dropped_total")
        .help("Lines that an output of the log could not take.")
        .callback(callback -> callback.call((double) Logs.droppedLines()))
        .register(registry);
    gauge(registry, "process_resident_memory_bytes", "Resident memory.", () -> kilobytes("VmRSS:"));
    gauge(registry, "process_virtual_memory_bytes", "Virtual memory.", () -> kilobytes("VmSize:"));
    OpenFiles files = OpenFiles.ofProcess();
    gauge(registry, "process_open_fds", "Open file descriptors.", ProcessMetrics::openFiles);
    gauge(registry, "process_max_fds", "File descriptors allowed.", files::allowed);
    gauge(registry, "os_fd_used", "Open file descriptors.", ProcessMetrics::openFiles);
    gauge(registry, "os_fd_limit", "File descriptors allowed.", files::allowed);
    double started = System.currentTimeMillis() / 1e3;
    gauge(
        registry,
        "process_start_time_seconds",
        "Start time of the process, in seconds since the Unix epoch.",
        () -> started);
    gauge(
        registry,
        "jvm_memory_used_bytes",
        "Used heap.",
        () -> Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory());
    gauge(registry, "jvm_memory_max_bytes", "Maximum heap size.", machine.heap()::heapBytes);
  }

  private static void gauge(
      PrometheusRegistry registry, String name, String help, DoubleSupplier value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(callback -> callback.call(value.getAsDouble()))
        .register(registry);
  }

  private static double cpuSeconds() {
    String stat = String.join("", lines("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1);
    return fields.length <= STAT_SYSTEM_TICKS
        ? 0
        : (Double.parseDouble(fields[STAT_USER_TICKS])
                + Double.parseDouble(fields[STAT_SYSTEM_TICKS]))
            / TICKS_PER_SECOND;
  }

  private static double kilobytes(String field) {
    for (String line : lines("/proc/self/status")) {
      if (line.startsWith(field)) {
        return Double.parseDouble(line.substring(field.length()).replace("kB", "").strip()) * 1024;
      }
    }
    return 0;
  }

  private static double openFiles() {
    try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
      return files.count();
    } catch (IOException _) {
      return 0;
    }
  }

  /// Returns no lines if the file is unreadable. A missing metric must not cause a failure.
  private static List<String> lines(String file) {
    try {
      return Files.readAllLines(Path.of(file));
    } catch (IOException _) {
      return List.of();
    }
  }
}
