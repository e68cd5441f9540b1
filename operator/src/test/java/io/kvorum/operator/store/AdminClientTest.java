package io.kvorum.operator.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.api.Test;

final class AdminClientTest {

  @Test
  void failedHandshake_isOneLine_withoutNettysHandlers() {
    Status failure =
        Status.UNAVAILABLE.withDescription(
            "io exception\nChannel Pipeline: [SslHandler#0, DefaultChannelPipeline$TailContext#0]");

    assertThat(AdminClient.why(failure)).isEqualTo("UNAVAILABLE: io exception");
  }
}
