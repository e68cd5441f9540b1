package io.kvorum.node.agent.v2;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EtcdV2FilesTest {
  private static final Instant NOW = Instant.parse("2027-03-01T12:00:00Z");

  @TempDir private Path directory;

  /// etcd writes Go's zero time for a key without a TTL.
  @ParameterizedTest
  @CsvSource({
    "0001-01-01T00:00:00Z, true",
    "2027-03-01T12:00:01.123456789Z, true",
    "2027-03-01T11:59:59Z, false",
    "2027-03-01T12:30:00+01:00, false"
  })
  void keyInASnapshot_countsUntilItExpires(String expiration, boolean counts) throws IOException {
    String tree =
        """
        {"Root": {"Children": {"1": {"Children": {
          "lock": {"ExpireTime": "%s", "Value": "v", "Children": null}}}}}}
        """
            .formatted(expiration);
    Files.write(
        Files.createDirectories(directory.resolve("member/snap")).resolve("1-1.snap"),
        message(2, message(1, ByteString.copyFromUtf8(tree))).toByteArray());

    assertThat(EtcdV2Files.hasKeys(directory, NOW)).isEqualTo(counts);
  }

  private static ByteString message(int field, ByteString value) {
    return UnknownFieldSet.newBuilder()
        .addField(field, UnknownFieldSet.Field.newBuilder().addLengthDelimited(value).build())
        .build()
        .toByteString();
  }
}
