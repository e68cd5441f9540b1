package io.kvorum.bench.faults;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.GoProgram;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.faults.FaultTable.Result;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Gives each fault a new cluster of each system. It hits a follower, and then the leader.
///
/// @param seconds how long each fault lasts
/// @param directory gets the clusters' data, and keeps the logs
public record FaultComparison(List<SystemUnderTest> systems, int seconds, Path directory) {

  /// Before a fault each member serves a client this long, so that no first call is measured.
  private static final int WARM_UP_SECONDS = 3;

  /// The last calls begin just before the end of the fault, and must have time to be slow.
  private static final Duration OVERLAP = Duration.ofMillis(500);

  /// Returns the tables.
  public String run(List<Fault> faults, int sideBySide)
      throws IOException, InterruptedException, ExecutionException {
    Firewall.setUp();
    // It ends with this program.
    var _ = new GoProgram(Program.command("setsid", "delayline", "100ms"));
    var results = new ArrayList<Result>();
    for (List<Fault> batch : faults.stream().gather(Gatherers.windowFixed(sideBySide)).toList()) {
      // All clusters start first, because a start takes the CPU from those that are measured.
      var trials = new ArrayList<Callable<List<Result>>>();
      for (Fault fault : batch) {
        for (SystemUnderTest system : systems) {
          var volumes = new Volumes();
          Consumer<Path> prepare = fault == Fault.FULL_DISK ? volumes::mount : _ -> {};
          var cluster = new BenchCluster(system, 3, directory, Firewall::commandPrefix, prepare);
          trials.add(() -> measureRoles(cluster, volumes, fault, system.name() + "-" + fault));
        }
      }
      try (var threads = Executors.newCachedThreadPool()) {
        for (var trial : threads.invokeAll(trials)) {
          results.addAll(trial.get());
        }
      }
    }
    return FaultTable.text(
        systems.stream().map(SystemUnderTest::version).toList(), seconds, results);
  }

  private List<Result> measureRoles(BenchCluster cluster, Volumes volumes, Fault fault, String name)
      throws IOException, InterruptedException {
    try (volumes) {
      return List.of(measure(cluster, fault, name, false), measure(cluster, fault, name, true));
    } finally {
      cluster.saveLogs(directory.resolve(name));
      cluster.close();
    }
  }

  private Result measure(BenchCluster cluster, Fault fault, String name, boolean onLeader)
      throws IOException, InterruptedException {
    cluster.awaitReady();
    warmUp(cluster);
    int victim = (cluster.indexOfLeader() + (onLeader ? 0 : 1)) % 3;
    String role = onLeader ? "leader" : "follower";
    String address = cluster.member(victim).endpoint();
    String[] all =
        IntStream.range(victim, victim + 3)
            .mapToObj(member -> cluster.member(member % 3).endpoint())
            .toArray(String[]::new);
    Path log = directory.resolve(name + "-" + role);
    try (var service = new ClientService(cluster, victim);
        var client = connect(service.address());
        var listing = connect(all);
        var direct = connect(address)) {
      var ready = new TreeMap<Integer, List<Integer>>();
      ready.put(0, service.followReadiness());
      Instant begun = Instant.now();
      try (var injection = new Injection(cluster)) {
        injection.begin(fault, victim);
        Stream.of(client, listing, direct)
            .forEach(each -> each.writeLine(Integer.toString(seconds)));
        long start = System.nanoTime();
        // kube-proxy also updates its rules at most once a second.
        for (int second = 1; second <= seconds; second++) {
          Thread.sleep(Duration.ofSeconds(second).minusNanos(System.nanoTime() - start));
          List<Integer> members = service.followReadiness();
          if (!members.equals(ready.lastEntry().getValue())) {
            ready.put(second, members);
          }
        }
        Thread.sleep(OVERLAP);
      }
      // etcd exits when its disk is full.
      if (fault == Fault.FULL_DISK && !cluster.member(victim).program().isAlive()) {
        Files.writeString(Path.of(log + "-exit.log"), cluster.member(victim).program().errors());
        var _ = cluster.restart(victim);
      }
      var result =
          new Result(
              fault,
              role,
              client.result(Experience.class),
              listing.result(Experience.class),
              direct.result(Experience.class));
      Files.writeString(Path.of(log + "-service.log"), client.program().errors());
      Files.writeString(Path.of(log + "-listing.log"), listing.program().errors());
      Files.writeString(Path.of(log + "-direct.log"), direct.program().errors());
      System.err.printf(
          "%s on m%d at %s: ready by second %s, %s%n", name, victim, begun, ready, result);
      return result;
    }
  }

  private static void warmUp(BenchCluster cluster) {
    for (var member : cluster.members()) {
      try (GoProgram client = connect(member.endpoint())) {
        client.writeLine(Integer.toString(WARM_UP_SECONDS));
        var _ = client.result(Experience.class);
      }
    }
  }

  /// Returns when the client holds its lock. A line with a number of seconds starts its calls.
  private static GoProgram connect(String... addresses) {
    return new GoProgram(Program.command("setsid", "goclient", "faults").with(addresses));
  }
}
