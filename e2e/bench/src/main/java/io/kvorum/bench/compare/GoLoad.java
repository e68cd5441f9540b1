package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.GoProgram;
import io.kvorum.bench.cluster.ServerProcess;
import io.kvorum.bench.load.PreparedLoad;
import io.kvorum.bench.results.LoadResult;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// A load from etcd's Go client.
public final class GoLoad implements PreparedLoad {
  private final GoProgram client;

  GoLoad(String load, BenchCluster cluster) {
    this(
        load,
        Stream.concat(cluster.flags().stream(), Stream.of("--endpoints=" + cluster.endpoints()))
            .toList());
  }

  /// The load's own flags override those that say how to reach the cluster.
  public GoLoad(String load, List<String> clusterFlags) {
    var words = new ArrayList<>(List.of(load.split(" ", -1)));
    words.addAll(1, clusterFlags);
    client = new GoProgram(Program.command(words).under("goclient", "load"));
  }

  public GoLoad begin() {
    client.writeLine("");
    return this;
  }

  /// Runs a load that has a total.
  @Override
  public LoadResult run() {
    return begin().result();
  }

  public LoadResult runFor(Duration length) {
    begin();
    Pacing.pause(length);
    return end();
  }

  /// Sends further calls only to these members.
  void route(List<ServerProcess> members) {
    client.writeLine(String.join(",", members.stream().map(ServerProcess::endpoint).toList()));
    String _ = client.readLine();
  }

  public LoadResult end() {
    client.program().endInput();
    return result();
  }

  LoadResult result() {
    return client.result(LoadResult.class);
  }

  @Override
  public void close() {
    client.close();
  }
}
