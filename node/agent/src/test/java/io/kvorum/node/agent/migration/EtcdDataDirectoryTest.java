package io.kvorum.node.agent.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.agent.migration.EtcdDataDirectory.Placement;
import io.kvorum.node.agent.migration.EtcdDataDirectory.Replacement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EtcdDataDirectoryTest {
  @TempDir private Path volume;

  /// A step remembers nothing, so each one begins as after a crash.
  @ParameterizedTest
  @CsvSource({"MOVE,etcd", "MOVE,''", "LINK,etcd", "LINK,''"})
  void afterEveryStep_etcdFindsTheNewDataOrIsBlocked(Placement placement, String dataDir)
      throws IOException {
    Path data = fill(volume.resolve(dataDir), "old");
    Files.writeString(data.resolve("member_id"), "1");
    Files.writeString(data.resolve("tls.crt"), "certificate");
    Path restored = fill(volume.resolve("restored").resolve(dataDir), "new");
    var next = new Replacement(restored, volume.resolve("aside").resolve(dataDir), placement);

    while (new EtcdDataDirectory(data).advance(next)) {
      if (!Files.isRegularFile(data.resolve("proxy"))) {
        assertThat(data.resolve("member/db")).hasContent("new");
      }
    }

    assertThat(data.resolve("proxy")).doesNotExist();
    assertThat(data.resolve("member/db")).hasContent("new");
    assertThat(data.resolve("member_id")).doesNotExist();
    assertThat(data.resolve("tls.crt")).exists();
    assertThat(next.aside().resolve("member/db")).hasContent("old");
    assertThat(Files.exists(restored.resolve("member"))).isEqualTo(placement == Placement.LINK);
  }

  /// On another node, a hostPath volume is another directory.
  @Test
  void withoutRestoredData_theOldDataStaysBlocked() throws IOException {
    var directory = new EtcdDataDirectory(fill(volume.resolve("etcd"), "old"));
    directory.block();
    var next = new Replacement(volume.resolve("restored"), volume.resolve("aside"), Placement.MOVE);

    assertThatThrownBy(() -> directory.advance(next)).hasMessageContaining("has no restored data");

    assertThat(volume.resolve("etcd/proxy")).exists();
    assertThat(volume.resolve("etcd/member/db")).hasContent("old");
  }

  private static Path fill(Path data, String content) throws IOException {
    Files.writeString(Files.createDirectories(data.resolve("member")).resolve("db"), content);
    return data;
  }
}
