package io.kvorum.node.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.kvorum.node.transport.internals.RawMetadata;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/// What clients say of themselves. gRPC's own libraries don't send what is rejected here.
final class PreconditionInterceptorTest {

  private static Metadata version(byte[] bytes) {
    return RawMetadata.of(List.of("client-api-version".getBytes(StandardCharsets.US_ASCII), bytes));
  }

  @Test
  void version_isText() {
    assertThat(PreconditionInterceptor.hasTextVersion(new Metadata())).isTrue();
    assertThat(
            PreconditionInterceptor.hasTextVersion(
                version("3.6-ü".getBytes(StandardCharsets.UTF_8))))
        .isTrue();
    assertThat(PreconditionInterceptor.hasTextVersion(version(new byte[] {'3', (byte) 0xff})))
        .isFalse();
  }
}
