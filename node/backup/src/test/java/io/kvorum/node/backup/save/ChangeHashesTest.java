package io.kvorum.node.backup.save;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.backup.WorkDirectory;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChangeHashesTest {
  /// Some shares get several keys, and some none.
  private static final int KEYS = 300;

  @Test
  void missingKey_isFoundInAnyShare(@TempDir Path directory) {
    try (WorkDirectory work = WorkDirectory.in(directory);
        var history = new ChangeHashes(work)) {
      for (int revision = 1; revision <= KEYS; revision++) {
        byte[] row = ByteBuffer.allocate(17).putLong(revision).put((byte) '_').array();
        history.add(
            row, KeyValue.newBuilder().setKey(ByteString.copyFrom(row)).build().toByteArray());
      }
      for (int missing = 0; missing < 6; missing++) {
        var others = List.of(history.span(0, missing - 1), history.span(missing, KEYS));
        assertThat(ChangeHashes.leaveSameKeys(List.of(history.span(0, KEYS)), others))
            .isEqualTo(missing == 0);
      }
    }
  }
}
