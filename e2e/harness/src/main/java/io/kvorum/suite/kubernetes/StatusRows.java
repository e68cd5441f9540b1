package io.kvorum.suite.kubernetes;

import io.kvorum.testkit.Program;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/// The rows that `kubectl get kvc -w` prints for a cluster, from the time it is formed.
final class StatusRows implements AutoCloseable {

  private static final String COLUMNS =
      "custom-columns=G:.metadata.generation,O:.status.observedGeneration,D:.spec.replicas,"
          + "V:.status.votingReplicas,R:.status.readyReplicas,H:.status.health,"
          + "A:.status.conditions[?(@.type==\"Available\")].status,T:.status.failuresTolerated";

  /// One row. A status speaks of the spec only when it has seen it.
  record Row(
      long generation,
      long observed,
      int desired,
      int voters,
      int ready,
      String health,
      boolean available,
      OptionalInt tolerated) {

    static Row of(String line) {
      String[] cells = line.trim().split(" +", -1);
      return new Row(
          Long.parseLong(cells[0]),
          Long.parseLong(cells[1]),
          Integer.parseInt(cells[2]),
          Integer.parseInt(cells[3]),
          Integer.parseInt(cells[4]),
          cells[5],
          cells[6].equals("True"),
          cells[7].equals("<none>")
              ? OptionalInt.empty()
              : OptionalInt.of(Integer.parseInt(cells[7])));
    }

    /// Whether it shows that a voter is missed.
    boolean tellsOfALoss() {
      return ready < voters && health.equals("Degraded");
    }

    /// Whether it says what cannot be: all is well while something is missing, or the store answers
    /// without a quorum. Fewer failures are tolerated than the count allows if members share a
    /// node.
    boolean lies() {
      int spare = ready - (voters / 2 + 1);
      boolean whole = ready == voters && voters == desired;
      return (generation == observed && health.equals("Healthy") && !whole)
          || (available && spare < 0)
          || tolerated.orElse(spare) > spare
          || (available && tolerated.isEmpty());
    }
  }

  private final Program kubectl;

  private StatusRows(Program kubectl) {
    this.kubectl = kubectl;
  }

  static StatusRows watch(Kubernetes kubernetes, String cluster) {
    return new StatusRows(
        kubernetes.start("get", "kvc", cluster, "--no-headers", "-w", "-o", COLUMNS));
  }

  Stream<Row> stream() {
    String output = kubectl.output();
    return output.substring(0, output.lastIndexOf('\n') + 1).lines().map(Row::of);
  }

  Optional<Row> latest() {
    String output = kubectl.output();
    int end = output.lastIndexOf('\n');
    return end < 0
        ? Optional.empty()
        : Optional.of(Row.of(output.substring(output.lastIndexOf('\n', end - 1) + 1, end)));
  }

  List<Row> lies() {
    return stream().filter(Row::lies).toList();
  }

  @Override
  public String toString() {
    return "\n" + kubectl.output() + kubectl.errors();
  }

  @Override
  public void close() {
    kubectl.close();
  }
}
