package io.kvorum.bench.neighbours;

import com.google.protobuf.ByteString;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.KeepAliveWorkload;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.bench.load.UnaryWorkload;
import io.kvorum.bench.load.WatchLoad;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.proto.etcd.AuthGrpc;
import io.kvorum.node.proto.etcd.AuthenticateRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// What the loud tenant does, as fast as it is answered.
public enum Flood {
  /// Puts of 100 bytes.
  WRITES(2_000),
  /// Ranges of 1,000 keys and 1 MB.
  LISTS(400),
  /// Puts of a key that has 10,000 watchers.
  WATCHES(4),
  /// New watches that start 1,000 revisions back.
  RESUMES(400),
  /// Logins with the right password.
  LOGINS(200),
  /// Keep-alives, each client on its own stream.
  RENEWALS(3_000),
  /// Puts of 500 kB. They are last, because they leave the store full.
  REWRITES(200);

  private static final int CONNECTIONS = 200;
  private static final int WATCHERS = 10_000;
  private final int clients;

  Flood(int clients) {
    this.clients = clients;
  }

  /// Floods a member until the standard input ends. It prints a line when it begins. The first byte
  /// of input ends the warm-up. At the end it prints the answers per second since then.
  public void run(ClientEndpoint member) throws IOException {
    Connections connections = Tenants.connect(member, Tenants.LOUD, CONNECTIONS);
    var load = new Load(connections.loop(), LoadPlan.of(clients, Long.MAX_VALUE), on(connections));
    CompletableFuture<LoadResult> ended = load.start();
    System.out.println("flooding");
    var _ = System.in.read();
    long began = System.nanoTime();
    long before = load.answered();
    var _ = System.in.readAllBytes();
    System.out.println(
        ended.isDone()
            ? "gave up"
            : "%.0f"
                .formatted(
                    Math.ceil((load.answered() - before) / BenchCluster.secondsSince(began))));
  }

  private BenchWorkload on(Connections connections) {
    return switch (this) {
      case WRITES -> puts(connections, "loud/small", 100);
      case REWRITES -> puts(connections, "loud/large", 500_000);
      case LISTS ->
          new UnaryWorkload(
              connections,
              RequestTemplate.fixed(
                  KVGrpc.getRangeMethod(),
                  RangeRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8(Tenants.LISTED))
                      .setRangeEnd(Tenants.end(Tenants.LISTED))
                      .build()));
      case WATCHES -> {
        var _ = new WatchLoad(connections, WATCHERS, CONNECTIONS, new LoadKeys(1, 1, true));
        yield puts(connections, Tenants.SHARED_KEY, 100);
      }
      case RESUMES -> new ResumedWatches(connections, "loud/small", 1_000);
      case LOGINS ->
          new UnaryWorkload(
              connections,
              RequestTemplate.fixed(
                  AuthGrpc.getAuthenticateMethod(),
                  AuthenticateRequest.newBuilder()
                      .setName(Tenants.LOUD)
                      .setPassword(Tenants.PASSWORD)
                      .build()));
      case RENEWALS -> new KeepAliveWorkload(connections, clients, 3_600);
    };
  }

  private static BenchWorkload puts(Connections connections, String key, int valueBytes) {
    return new UnaryWorkload(
        connections, RequestTemplate.fixed(KVGrpc.getPutMethod(), Tenants.put(key, valueBytes)));
  }
}
