package io.kvorum.suite.faults;

import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.LinkCondition;
import io.kvorum.testkit.LinkProxy;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// The network between members, with a TCP proxy on each link. It needs no privileges and works on
/// any machine. Each member has its own hosts file, which resolves the other members' names to its
/// proxies.
public final class ProxiedNetwork implements AutoCloseable {

  /// From one member to another.
  private record Pair(String from, String to) {}

  private final Path directory;
  private final UnaryOperator<String> hostNames;
  private final Map<String, String> addresses = new TreeMap<>();
  private final Map<String, List<String>> hosts = new TreeMap<>();
  private final Map<Pair, LinkCondition> ways = new HashMap<>();
  private final Map<Pair, LinkProxy> wires = new HashMap<>();

  /// @param directory where hosts files may be
  ProxiedNetwork(Path directory) {
    this(directory, ProxiedNetwork::host);
  }

  public ProxiedNetwork(Path directory, UnaryOperator<String> hostNames) {
    this.hostNames = hostNames;
    this.directory = directory;
  }

  /// With an underscore, as Docker Compose gives names that Java takes for none.
  static String host(String member) {
    return member + "_peer";
  }

  public Path hostsFile(String member) {
    return directory.resolve(member + ".hosts");
  }

  /// Connects one more member, at the address where it listens, with all others.
  public void join(String member, String address) throws IOException {
    name(member, "127.0.0.1", "localhost");
    name(member, address, hostNames.apply(member));
    for (Map.Entry<String, String> other : addresses.entrySet()) {
      connect(member, other.getKey(), other.getValue());
      connect(other.getKey(), member, address);
    }
    addresses.put(member, address);
    writeHosts();
  }

  private void writeHosts() throws IOException {
    for (Map.Entry<String, List<String>> lines : hosts.entrySet()) {
      Files.write(hostsFile(lines.getKey()), lines.getValue());
    }
  }

  private void connect(String from, String to, String target) throws IOException {
    String address = Loopback.next(MemberProcess.PEER_PORT);
    name(from, address, hostNames.apply(to));
    wires.put(
        new Pair(from, to),
        new LinkProxy(
            new InetSocketAddress(address, MemberProcess.PEER_PORT),
            () -> new InetSocketAddress(target, MemberProcess.PEER_PORT),
            way(from, to),
            way(to, from)));
  }

  private void name(String member, String address, String host) {
    hosts.computeIfAbsent(member, _ -> new ArrayList<>()).add(address + " " + host);
  }

  /// All bytes from one member to another, whoever made the connection.
  LinkCondition way(String from, String to) {
    return ways.computeIfAbsent(new Pair(from, to), _ -> new LinkCondition());
  }

  /// All ways that end at the member.
  void inbound(String member, Consumer<LinkCondition> what) {
    others(member).forEach(other -> what.accept(way(other, member)));
  }

  /// All ways that begin at the member.
  void outbound(String member, Consumer<LinkCondition> what) {
    others(member).forEach(other -> what.accept(way(member, other)));
  }

  /// All connections of the member, whoever made them.
  void wires(String member, Consumer<LinkProxy> what) {
    wires.forEach((pair, wire) -> {
      if (pair.from().equals(member) || pair.to().equals(member)) {
        what.accept(wire);
      }
    });
  }

  private List<String> others(String member) {
    return addresses.keySet().stream().filter(other -> !other.equals(member)).toList();
  }

  /// Nothing passes between the member and the others, and no connection breaks.
  public void isolate(String member) {
    inbound(member, LinkCondition::hold);
    outbound(member, LinkCondition::hold);
  }

  /// Puts the member this far from the others, and loses one packet in `packetsPerLoss` each way.
  public void moveAway(String member, Duration roundTrip, int packetsPerLoss) {
    inbound(member, way -> way.lengthen(roundTrip, packetsPerLoss));
    outbound(member, way -> way.lengthen(roundTrip, packetsPerLoss));
  }

  /// Nobody can connect to the member. The connections that it opens work.
  void blockPort(String member) {
    others(member)
        .forEach(other -> Objects.requireNonNull(wires.get(new Pair(other, member))).reject());
  }

  /// Everything passes again.
  public void heal() {
    ways.values().forEach(LinkCondition::open);
    wires.values().forEach(LinkProxy::admit);
  }

  @Override
  public void close() {
    heal();
    wires.values().forEach(LinkProxy::close);
  }
}
