package io.kvorum.suite.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Seeds;
import io.kvorum.testkit.hostile.HostileClient;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Sends malformed and abusive traffic to a member's client port. The member keeps serving other
/// clients, stays within its memory limit, and logs no internal error.
///
/// `-Dseeds=20000` runs longer.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
final class HostileClientsIT {

  private static final int SEEDS = 120;

  /// The member's heap is 256 MB; the rest is for threads, RocksDB and buffers.
  private static final long MAX_RESIDENT_KILOBYTES = 900_000;

  private static final int UNREADABLE = 20;
  private static final int TOO_LONG_BYTES = 2_200_000;
  private static final int BOUND_SECONDS = 120;

  /// Files that a member may have open, and connections that somebody opens.
  private static final int FILES = 400;

  /// Enough for the log to need a new file, and for the store to write some.
  private static final int WIDE_PUTS = 130;

  /// More than the window of a client's connection takes.
  private static final int WIDE_BYTES = 100_000;

  private static final int NARROW_BYTES = 65_535;

  @TempDir private Path directory;

  @Test
  void whateverComes_theMemberGoesOn() throws Exception {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1).start()) {
      var client =
          new HostileClient(directory, List.of(URI.create("http://" + cluster.endpoints())));
      Seeds.forEach(
          SEEDS,
          random -> {
            String attack = client.attack(random);
            assertThat(cluster.isAlive())
                .as("%s kills it: %s", attack, cluster.logTails())
                .isTrue();
          });
      assertGoesOn(cluster);
    }
  }

  /// What is no request gets etcd's error, and however often it comes, the log stays as it is.
  @Test
  void unreadableRequests_areToldSo_andLeaveNoTrace() throws IOException {
    var told = new ArrayList<List<String>>();
    for (Product product : Product.compared()) {
      Path own = Files.createDirectory(directory.resolve(product.name()));
      try (var cluster = new MemberCluster(product, own, 1).start()) {
        ManagedChannel channel =
            NettyChannelBuilder.forTarget(cluster.endpoints()).usePlaintext().build();
        try {
          told.add(unreadable(channel));
          if (product == Product.KVORUM) {
            int before = cluster.member(0).program().errors().length();
            for (int i = 0; i < UNREADABLE; i++) {
              assertThat(unreadable(channel)).isEqualTo(told.getLast());
            }
            CallOptions gzip = CallOptions.DEFAULT.withCompression("gzip");
            assertThat(answer(channel, KVGrpc.getRangeMethod(), new byte[] {0x18, 1}, gzip))
                .contains("key is not provided");
            leave(cluster);
            assertGoesOn(cluster);
            String logged = cluster.member(0).program().errors().substring(before);
            // A loaded machine causes warnings of its own.
            assertThat(logged.replaceAll("(?m)^.*(request took too long|slow fdatasync).*\n", ""))
                .doesNotContain("xception")
                .hasSizeLessThan(1_000);
          }
        } finally {
          channel.shutdownNow();
        }
      }
    }
    assertThat(told.getLast()).isEqualTo(told.getFirst());
  }

  /// Whoever takes all connections leaves the log and the store the files that they need.
  @Test
  void connectionsWithoutEnd_leaveTheStoreItsFiles() throws IOException {
    MemberProcess member = MemberProcess.named("infra0", directory, "localhost");
    String metrics = "http://" + member.address() + ":" + MemberProcess.METRICS_PORT;
    var open = new ArrayList<Socket>();
    ManagedChannel client = NettyChannelBuilder.forTarget(member.endpoint()).usePlaintext().build();
    try (member) {
      member.start(
          Program.command("prlimit", "--nofile=%1$d:%1$d".formatted(FILES))
              .with(member.launch().words().toArray(String[]::new))
              .with(
                  member
                      .flags("--", true, "infra0=" + member.peerUrl(), "new")
                      .toArray(String[]::new))
              .with("--listen-metrics-urls=" + metrics)
              .environment("KVORUM_BUILD", "skip"));
      member.awaitHealthy();
      put(client);
      while (open.size() < FILES) {
        open.add(new Socket(member.address(), MemberProcess.CLIENT_PORT));
      }
      for (int i = 0; i < WIDE_PUTS; i++) {
        put(client);
      }
      assertThat(member.program().errors()).contains("connections from clients is reached");
      assertThat(Http.get(metrics + "/metrics").body())
          .containsPattern("kvorum_protections_total.reason=\"connections\". [1-9]");
      assertThat(Http.get(metrics + "/livez").status()).isEqualTo(200);
    } finally {
      client.shutdownNow();
      for (Socket socket : open) {
        socket.close();
      }
    }
  }

  private static void put(ManagedChannel client) {
    var _ =
        KVGrpc.newBlockingStub(client)
            .withDeadlineAfter(BOUND_SECONDS, TimeUnit.SECONDS)
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("wide"))
                    .setValue(ByteString.copyFrom(new byte[1 << 20]))
                    .build());
  }

  /// The errors of requests that are none; how the decoder puts it is its own.
  private static List<String> unreadable(ManagedChannel channel) {
    var told = new ArrayList<String>();
    for (byte[] bytes : List.of(new byte[] {-1}, new byte[TOO_LONG_BYTES])) {
      for (var method : List.of(KVGrpc.getRangeMethod(), MaintenanceGrpc.getSnapshotMethod())) {
        told.add(answer(channel, method, bytes, CallOptions.DEFAULT));
      }
    }
    return told;
  }

  private static String answer(
      ManagedChannel channel, MethodDescriptor<?, ?> method, byte[] bytes, CallOptions options) {
    try {
      ClientCalls.blockingServerStreamingCall(
              channel,
              raw(method),
              options.withDeadlineAfter(BOUND_SECONDS, TimeUnit.SECONDS),
              bytes)
          .next();
      return "an answer";
    } catch (StatusRuntimeException rejected) {
      return String.valueOf(rejected.getMessage())
          .replaceAll("(unmarshalling request:|received message:) [^(]*$", "$1");
    }
  }

  /// The method with requests of any bytes.
  private static MethodDescriptor<byte[], byte[]> raw(MethodDescriptor<?, ?> method) {
    return method.toBuilder(BYTES, BYTES).build();
  }

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] bytes) {
          return new ByteArrayInputStream(bytes);
        }

        @Override
        public byte[] parse(InputStream stream) {
          try {
            return stream.readAllBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  /// Goes away again and again while an answer is on its way.
  private static void leave(MemberCluster cluster) {
    cluster.succeed("put", "wide", "v".repeat(WIDE_BYTES));
    byte[] range =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("wide")).build().toByteArray();
    ManagedChannel narrow =
        NettyChannelBuilder.forTarget(cluster.endpoints())
            .usePlaintext()
            .flowControlWindow(NARROW_BYTES)
            .build();
    try {
      for (int i = 0; i < UNREADABLE; i++) {
        var begun = new CompletableFuture<Void>();
        ClientCall<byte[], byte[]> call =
            narrow.newCall(raw(KVGrpc.getRangeMethod()), CallOptions.DEFAULT);
        call.start(
            new ClientCall.Listener<>() {
              @Override
              public void onHeaders(Metadata headers) {
                begun.complete(null);
              }
            },
            new Metadata());
        call.sendMessage(range);
        call.halfClose();
        begun.orTimeout(BOUND_SECONDS, TimeUnit.SECONDS).join();
        call.cancel("enough", null);
      }
    } finally {
      narrow.shutdownNow();
    }
  }

  private static void assertGoesOn(MemberCluster cluster) throws IOException {
    assertThat(Http.get("http://" + cluster.endpoints() + "/health").body())
        .isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
    assertThat(cluster.succeed("put", "still", "here")).isEqualTo("OK\n");
    assertThat(cluster.succeed("get", "still")).isEqualTo("still\nhere\n");
    cluster.assertNoCrash();
    String resident =
        Http.get("http://" + cluster.endpoints() + "/metrics")
            .body()
            .lines()
            .filter(line -> line.startsWith("process_resident_memory_bytes "))
            .findFirst()
            .orElseThrow();
    List<String> words = List.of(resident.split(" ", -1));
    assertThat(Double.parseDouble(words.getLast()) / 1024).isLessThan(MAX_RESIDENT_KILOBYTES);
  }
}
