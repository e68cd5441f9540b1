package io.kvorum.node.server.listener;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.node.server.http.metrics.MemberMetrics;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.port.ClientTimeouts;
import io.kvorum.node.transport.port.EarlySockets;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.tls.NodeTls;
import io.kvorum.testkit.Loopback;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// A front on an address of its own, with the trial service behind it.
class ListenersFixture implements AutoCloseable {

  static final int PORT = 2379;
  static final int METRICS_PORT = 2381;

  /// For `--listen-client-http-urls`.
  static final int HTTP_PORT = 2382;

  final String address = Loopback.next(PORT, METRICS_PORT, HTTP_PORT);
  final FakeStatus member = new FakeStatus();
  final EarlySockets early = new EarlySockets();
  private final EventLoops loops = EventLoops.start("trial-io");
  private final ClientPorts listeners;

  /// @param scheme of the client port
  /// @param flags in which `@address` stands for this front's; the last of the same name counts
  ListenersFixture(String scheme, String... flags) {
    try {
      prepare(address);
    } catch (Exception e) {
      throw new IllegalStateException("cannot prepare " + address, e);
    }
    String url = scheme + "://" + address + ":" + PORT;
    var arguments =
        new ArrayList<>(
            List.of(
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-metrics-urls=http://" + address + ":" + METRICS_PORT));
    for (String flag : flags) {
      arguments.add(flag.replace("@address", address));
    }
    NodeConfig config =
        ((NodeConfigReader.Request.Run) NodeConfigReader.read(arguments, Map.of(), () -> ""))
            .config();
    listeners =
        new ClientPorts(
            Machine.ofProcess(),
            config,
            loops,
            new MemberMetrics(
                Machine.ofProcess(),
                config.extensiveMetrics(),
                config.comparisons(),
                config.dataDirectory()),
            NodeTls.load(config).clients(),
            early,
            timeouts());
    listeners.requirePortsFree();
    listeners.openMetrics(member);
    listeners.open(
        List.of(new FakeKvService().definition(), new FakeWatchService().bindService()),
        _ -> CompletableFuture.completedFuture(HttpAnswer.notFound()),
        member,
        _ -> true);
  }

  /// What must be there before the front opens, made for its address.
  void prepare(String ownAddress) throws Exception {}

  /// How long clients may take.
  ClientTimeouts timeouts() {
    return ClientTimeouts.USUAL;
  }

  String url(String scheme) {
    return scheme + "://" + address + ":" + PORT;
  }

  @Override
  public void close() {
    listeners.close(1_000);
    loops.close();
  }
}
