package io.kvorum.node.server.offline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.datadir.offline.OfflineRun;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.server.Main;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The offline commands beside real processes.
@Tag("store")
final class OfflineProcessesIT {
  private static final Duration BOUND = Duration.ofMinutes(3);

  @TempDir Path directory;

  @Test
  void busyMember_isInspected_andSavedOnlyOnceItIsDead() throws IOException, InterruptedException {
    Path data = directory.resolve("data");
    Path backup = directory.resolve("backup.db");
    String address = Loopback.next(2379, 2380);
    var acknowledged = new AtomicLong();
    try (Program member =
        node(
                "--data-dir=" + data,
                "--listen-client-urls=http://" + address + ":2379",
                "--advertise-client-urls=http://" + address + ":2379",
                "--listen-peer-urls=http://" + address + ":2380")
            .start()) {
      member.awaitWhileAlive(
          "health", BOUND, () -> Http.get("http://" + address + ":2379/health").status() == 200);
      Thread writer = Thread.ofPlatform().start(() -> write(address, acknowledged));
      Await.until("some writes", BOUND, () -> acknowledged.get() > 20);
      long earlier = acknowledged.get();
      assertThat(OfflineRun.inspect(data).number("revision")).isGreaterThanOrEqualTo(earlier);
      OfflineRun.save(backup, data).assertFailed("InvalidArgument", "a member is running");
      member.kill();
      var _ = member.awaitExit(BOUND);
      writer.join();
    }
    Map<Path, String> before = OfflineRun.fingerprint(data);
    var saved = OfflineRun.save(backup, data);
    assertThat(saved.number("revision")).isBetween(acknowledged.get(), acknowledged.get() + 1);
    assertThat(saved.success().get("name").textValue()).isEqualTo("default");
    assertThat(OfflineRun.fingerprint(data)).isEqualTo(before);
  }

  @Test
  void suspend_ignoresItsFlags_andEndsWithSigterm() {
    try (Program suspended =
        node("suspend", "--data-dir=" + directory.resolve("data"), "--unknown")
            .environment("ETCD_HEARTBEAT_INTERVAL", "nonsense")
            .start()) {
      suspended.awaitLine("kubectl kvorum resume", BOUND);
      suspended.terminate();
      assertThat(suspended.awaitExit(BOUND)).isZero();
    }
    assertThat(directory).isEmptyDirectory();
  }

  /// Writes until the member is gone, and notes the last acknowledged revision.
  private static void write(String address, AtomicLong acknowledged) {
    ManagedChannel channel = NettyChannelBuilder.forAddress(address, 2379).usePlaintext().build();
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    try {
      while (true) {
        acknowledged.set(KVGrpc.newBlockingStub(channel).put(put).getHeader().getRevision());
      }
    } catch (StatusRuntimeException _) {
      channel.shutdownNow();
    }
  }

  static Program.Launch node(String... words) {
    return Program.java(
            "-XX:TieredStopAtLevel=1",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName())
        .with(words);
  }
}
