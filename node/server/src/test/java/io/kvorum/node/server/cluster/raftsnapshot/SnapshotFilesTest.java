package io.kvorum.node.server.cluster.raftsnapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.node.proto.peer.FileChunk;
import io.kvorum.node.proto.peer.SnapshotFile;
import io.kvorum.node.proto.peer.SnapshotManifest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SnapshotFilesTest {
  private static final Map<String, String> EARLIER =
      Map.of("1.sst", "aa", "2.sst", "bb", "CURRENT", "m1");
  private static final Map<String, String> LATER =
      Map.of("2.sst", "bb", "3.sst", "cc", "CURRENT", "m2");

  @TempDir Path directory;

  /// A leader that sends single bytes. It runs `step` before each, and before a call's end.
  private SnapshotFiles from(Map<String, String> files, Runnable step) {
    var manifest = SnapshotManifest.newBuilder();
    files.forEach((name, text) -> manifest.addFilesBuilder().setName(name).setSize(text.length()));
    return new SnapshotFiles(
        directory,
        manifest.build(),
        request -> {
          ByteString all = ByteString.copyFromUtf8(files.getOrDefault(request.getName(), ""));
          return IntStream.rangeClosed((int) request.getOffset(), all.size())
              .peek(_ -> step.run())
              .filter(at -> at < all.size())
              .mapToObj(at -> chunk(at, all.substring(at, at + 1)))
              .iterator();
        });
  }

  private static FileChunk chunk(int at, ByteString data) {
    return FileChunk.newBuilder()
        .setOffset(at)
        .setData(data)
        .setCrc(SnapshotSender.crc(data))
        .build();
  }

  private List<String> fetch(Map<String, String> files, Runnable step) throws Exception {
    SnapshotFiles copy = from(files, step);
    List<SnapshotFile> missing = copy.prepare();
    copy.fetch(missing);
    assertThat(directory.toFile().list()).containsExactlyInAnyOrderElementsOf(files.keySet());
    files.forEach((name, text) -> assertThat(directory.resolve(name)).hasContent(text));
    return missing.stream().map(SnapshotFile::getName).toList();
  }

  private static Runnable failingAt(int step, RuntimeException failure) {
    var steps = new AtomicInteger();
    return () -> {
      if (steps.incrementAndGet() == step) {
        throw failure;
      }
    };
  }

  @Test
  void onlyTables_areReused() throws Exception {
    fetch(EARLIER, () -> {});
    assertThat(fetch(LATER, () -> {})).containsExactlyInAnyOrder("3.sst", "CURRENT");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9})
  void failureAtAnyStep_leavesNothingWrong(int step) throws Exception {
    assertThatIOException()
        .isThrownBy(() -> fetch(EARLIER, failingAt(step, new IllegalStateException())));
    fetch(LATER, () -> {});
  }

  @Test
  void tableThatTheLeaderHasNotVerified_isNotReused() throws Exception {
    assertThatIOException()
        .isThrownBy(() -> fetch(Map.of("2.sst", "xx"), failingAt(3, new IllegalStateException())));
    assertThat(fetch(LATER, () -> {})).contains("2.sst");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void brokenCall_isResumed(int step) throws Exception {
    fetch(Map.of("1.sst", "ab"), failingAt(step, Status.UNAVAILABLE.asRuntimeException()));
  }
}
