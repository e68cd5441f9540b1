package io.kvorum.bench.faults;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.testkit.LocalMember;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// A fault in a cluster of three, until it is closed. It uses only process IDs, addresses and
/// directories, so it is the same for every store.
final class Injection implements AutoCloseable {

  private static final String SLOW_SYNC = "300ms";
  private static final String LOSS = " numgen random mod 100 < ";
  private static final String STARVE =
      "trap 'kill -CONT $0; exit' TERM;"
          + " while kill -STOP $0; do sleep 0.45; kill -CONT $0; sleep 0.05; done";

  /// It also takes the space that the member frees.
  private static final String FILL =
      "trap 'rm $0; exit' TERM; while [ -d ${0%/*} ]; do cat /dev/zero >>$0 2>/dev/null; sleep 0.1; done";

  private final BenchCluster cluster;

  /// Each ends by itself when its member or its directory is gone.
  private final List<Process> tools = new ArrayList<>();

  Injection(BenchCluster cluster) {
    this.cluster = cluster;
  }

  void begin(Fault fault, int victim) throws IOException {
    int peer = LocalMember.PEER_PORT;
    int client = LocalMember.CLIENT_PORT;
    switch (fault) {
      case PARTITION -> drop(links(victim, peer));
      case FULL_PARTITION -> drop(Stream.concat(links(victim, peer), links(victim, client)));
      case ONE_WAY_LINK -> drop(others(victim).flatMap(other -> packets(other, victim, peer)));
      case BLOCKED_PEER_PORT -> drop(Stream.of(destination(victim, peer)));
      case LOSSY_LINK -> drop(links(victim, peer).map(match -> match + LOSS + 20));
      case LARGE_PACKETS_LOST ->
          drop(links(victim, peer).map(match -> match + " ip length > 1400"));
      case FAR_AWAY -> {
        delay(links(victim, peer));
        drop(links(victim, peer).map(match -> match + LOSS + 1));
      }
      case SLOW_SYNCS -> delaySyncs(SLOW_SYNC, victim);
      case STALLED_DISK -> delaySyncs("3600s", victim);
      case FULL_DISK -> start("sh", "-c", FILL, cluster.member(victim).dataDirectory() + "/filler");
      case STARVED_CPU -> start("sh", "-c", STARVE, pid(victim));
      case ALL_SLOW -> delaySyncs(SLOW_SYNC, 0, 1, 2);
      case QUORUM_LOST -> drop(others(victim).flatMap(other -> links(other, peer)));
      case NONE -> {}
    }
  }

  private static Stream<Integer> others(int member) {
    return IntStream.range(0, 3).filter(other -> other != member).boxed();
  }

  private Stream<String> links(int member, int port) {
    return others(member)
        .flatMap(
            other -> Stream.concat(packets(member, other, port), packets(other, member, port)));
  }

  /// Matches what one member sends to another, whichever has opened the connection.
  private Stream<String> packets(int from, int to, int port) {
    return Stream.of(
        Firewall.openedBy(from) + " " + destination(to, port),
        Firewall.openedBy(to)
            + " ip saddr "
            + cluster.member(from).address()
            + " tcp sport "
            + port);
  }

  private String destination(int member, int port) {
    return "ip daddr " + cluster.member(member).address() + " tcp dport " + port;
  }

  /// Drops on arrival. The sender's TCP would learn of a drop on the way out.
  private void drop(Stream<String> matches) throws IOException {
    Firewall.replace(
        "fault" + cluster.member(0).address(),
        "filter hook input",
        matches.map(match -> match + " drop").toList());
  }

  /// Marks packets for the delay line.
  private void delay(Stream<String> matches) throws IOException {
    Firewall.replace(
        "delay" + cluster.member(0).address(),
        "route hook output",
        matches.map(match -> match + " meta mark set 1").toList());
  }

  private void delaySyncs(String delay, int... members) throws IOException {
    for (int member : members) {
      String inject = "--inject=fsync,fdatasync:delay_enter=" + delay;
      start("strace", "-fqq", "-o/dev/null", "--trace=fsync,fdatasync", inject, "-p" + pid(member));
    }
  }

  private String pid(int member) {
    return Long.toString(cluster.member(member).program().pid());
  }

  private void start(String... command) throws IOException {
    var words = Stream.concat(Stream.of("setsid"), Stream.of(command)).toList();
    tools.add(new ProcessBuilder(words).redirectError(Redirect.INHERIT).start());
  }

  @Override
  public void close() throws IOException {
    boolean lasted = tools.stream().allMatch(Process::isAlive);
    tools.forEach(Process::destroy);
    tools.forEach(tool -> tool.onExit().join());
    drop(Stream.empty());
    delay(Stream.empty());
    if (!lasted) {
      throw new IllegalStateException("the fault or its member has ended too early");
    }
  }
}
