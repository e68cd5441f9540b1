package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.MetricProbe;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.RemoteStore;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// `check perf` and `check datascale`.
public final class CheckCommands {

  private static final Duration PERFORMANCE_TIME = Duration.ofSeconds(60);
  private static final int VALUE_BYTES = 1024;
  private static final double RATE_WANTED = 0.9;
  private static final double SLOWEST_SECONDS_MAX = 0.5;
  private static final double DEVIATION_SECONDS_MAX = 0.1;
  private static final double BYTES_A_MEGABYTE = 1 << 20;

  /// A value of `--load`: its names, the write rate or key count, and the number of clients.
  record Size(List<String> names, int limit, int clients) {
    Size {
      names = List.copyOf(names);
    }
  }

  private static final List<Size> WRITES_A_SECOND =
      List.of(
          new Size(List.of("s", "small"), 150, 50),
          new Size(List.of("m", "medium"), 1_000, 200),
          new Size(List.of("l", "large"), 8_000, 500),
          new Size(List.of("xl", "xLarge"), 15_000, 1_000));

  private static final List<Size> PAIRS =
      List.of(
          new Size(List.of("s", "small"), 10_000, 50),
          new Size(List.of("m", "medium"), 100_000, 200),
          new Size(List.of("l", "large"), 1_000_000, 500),
          new Size(List.of("xl", "xLarge"), 3_000_000, 1_000));

  public static final Subcommand PERFORMANCE =
      Subcommand.of(
              "check perf",
              "check the cluster's write throughput and latency for one minute",
              CheckCommands::checkPerformance)
          .withFlags(flags("/etcdctl-check-perf/"))
          .withDetails(
              """
              Loads, in writes per second and clients: s 150 and 50, m 1,000 and 200, l 8,000 and
              500, xl 15,000 and 1,000. The keys are deleted afterwards.
              """);

  public static final Subcommand DATA_SCALE =
      Subcommand.of(
              "check datascale",
              "write many keys and report the first endpoint's memory growth",
              CheckCommands::checkDataScale)
          .withFlags(flags("/etcdctl-check-datascale/"))
          .withDetails(
              """
              Loads, in keys and clients: s 10,000 and 50, m 100,000 and 200, l 1,000,000 and 500,
              xl 3,000,000 and 1,000. The keys are deleted afterwards.
              """);

  private CheckCommands() {}

  private static List<FlagSpec> flags(String prefix) {
    return List.of(
        FlagSpec.text("load", "s", "size of the load: s, m, l or xl"),
        FlagSpec.text("prefix", prefix, "prefix of the test keys; it must have no keys yet"),
        FlagSpec.toggle("auto-compact", "compact the history afterwards"),
        FlagSpec.toggle("auto-defrag", "defragment all endpoints afterwards"));
  }

  private static Size size(Invocation invocation, List<Size> sizes) throws ClientFailure {
    String load = invocation.flags().text("load");
    for (Size size : sizes) {
      if (size.names().contains(load)) {
        return size;
      }
    }
    throw ClientFailure.badFeature("unknown load option " + load);
  }

  private static void checkPerformance(Invocation invocation) throws ClientFailure, IOException {
    checkPerformance(invocation, PERFORMANCE_TIME);
  }

  static void checkPerformance(Invocation invocation, Duration time)
      throws ClientFailure, IOException {
    Size size = size(invocation, WRITES_A_SECOND);
    requireEmpty(invocation);
    PutLoad.Result result =
        new PutLoad(invocation, size.clients(), VALUE_BYTES).paced(size.limit(), time);
    cleanUp(invocation);
    ConsoleOutput output = invocation.console().output();
    boolean passed = errors(result, output);
    passed &= verdict(result, size.limit(), output);
    output.line(passed ? "PASS" : "FAIL");
    if (!passed) {
      throw ClientFailure.error("");
    }
  }

  private static boolean errors(PutLoad.Result result, ConsoleOutput output)
      throws ConsoleOutput.Closed {
    if (result.errors().isEmpty()) {
      return true;
    }
    output.line("FAIL: too many errors");
    for (Map.Entry<String, Integer> error : result.errors().entrySet()) {
      output.line("FAIL: ERROR(%s) -> %d".formatted(error.getKey(), error.getValue()));
    }
    return false;
  }

  private static boolean verdict(PutLoad.Result result, int limit, ConsoleOutput output)
      throws ConsoleOutput.Closed {
    boolean fast = result.rate() / limit > RATE_WANTED;
    boolean even = result.slowestSeconds() <= SLOWEST_SECONDS_MAX;
    boolean steady = result.deviationSeconds() <= DEVIATION_SECONDS_MAX;
    say(
        output,
        fast,
        "PASS: Throughput is %d writes/s",
        "FAIL: Throughput too low: %d writes/s",
        (long) result.rate() + 1);
    say(
        output,
        even,
        "PASS: Slowest request took %fs",
        "Slowest request took too long: %fs",
        result.slowestSeconds());
    say(output, steady, "PASS: Stddev is %fs", "Stddev too high: %fs", result.deviationSeconds());
    return fast && even && steady;
  }

  private static void say(
      ConsoleOutput output, boolean good, String passed, String failed, Object value)
      throws ConsoleOutput.Closed {
    output.line(String.format(Locale.ROOT, good ? passed : failed, value));
  }

  private static void checkDataScale(Invocation invocation) throws ClientFailure, IOException {
    Size size = size(invocation, PAIRS);
    checkDataScale(invocation, size.limit(), size.clients());
  }

  static void checkDataScale(Invocation invocation, int pairs, int clients)
      throws ClientFailure, IOException {
    requireEmpty(invocation);
    ConsoleOutput output = invocation.console().output();
    output.line(
        ("Start data scale check for work load [%d key-value pairs, %d bytes per key-value, %d"
                + " concurrent clients].")
            .formatted(pairs, VALUE_BYTES, clients));
    output.flush();
    double before = memory(invocation, "before");
    PutLoad.Result result = new PutLoad(invocation, clients, VALUE_BYTES).pairs(pairs);
    double after = memory(invocation, "after");
    cleanUp(invocation);
    if (!errors(result, output)) {
      throw ClientFailure.error("");
    }
    output.line(
        String.format(
            Locale.ROOT,
            "PASS: Approximate system memory used : %.2f MB.",
            (after - before) / BYTES_A_MEGABYTE));
  }

  private static double memory(Invocation invocation, String when)
      throws ClientFailure, IOException {
    ClientEndpoint first = invocation.settings().endpoints().getFirst();
    double bytes =
        new MetricProbe(invocation.settings(), "process_resident_memory_bytes").read(first);
    if (bytes == 0) {
      invocation.println(
          "FAIL: Could not read process_resident_memory_bytes %s the put operations."
              .formatted(when));
      throw ClientFailure.error("");
    }
    return bytes;
  }

  private static KeySpan scope(Invocation invocation) {
    return KeySpan.prefix(ByteString.copyFromUtf8(invocation.flags().text("prefix")));
  }

  private static void requireEmpty(Invocation invocation) throws ClientFailure, IOException {
    if (new RemoteStore(invocation.client(), scope(invocation)).count(0) > 0) {
      String prefix = invocation.flags().text("prefix");
      throw ClientFailure.invalidInput(
          "prefix %s has keys. Delete with 'etcdctl del --prefix %s' first"
              .formatted(GoText.quote(prefix), prefix));
    }
  }

  private static void cleanUp(Invocation invocation) throws ClientFailure, IOException {
    DeleteRangeRequest deletion = scope(invocation).delete().build();
    Client client = invocation.client();
    long revision = client.write(KVGrpc.getDeleteRangeMethod(), deletion).getHeader().getRevision();
    ConsoleOutput output = invocation.console().output();
    if (invocation.flags().on("auto-compact")) {
      output.line("Compacting with revision " + revision);
      CompactionRequest compaction =
          CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build();
      var _ = client.write(KVGrpc.getCompactMethod(), compaction);
      output.line("Compacted with revision " + revision);
    }
    if (invocation.flags().on("auto-defrag")) {
      for (Client each : client.each()) {
        String name = GoText.quote(each.endpoint().text());
        output.line("Defragmenting " + name);
        Optional<String> error = MaintenanceCommands.defragment(each);
        if (error.isPresent()) {
          throw ClientFailure.error(error.get());
        }
        output.line("Defragmented " + name);
      }
    }
  }
}
