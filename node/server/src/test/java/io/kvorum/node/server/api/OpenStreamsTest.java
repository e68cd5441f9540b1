package io.kvorum.node.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OpenStreamsTest {
  @Test
  void waitingCall_endsWhenItsHostHasStayedAwayForARound() {
    var streams = new OpenStreams();
    var ended = new ArrayList<String>();
    for (String host : List.of("leaves", "stays")) {
      var _ = streams.register(host, _ -> ended.add(host));
    }
    for (int degradation = 0; degradation < 2; degradation++) {
      streams.endResumable(true);
      streams.endLeftBehind();
      assertThat(ended).isEmpty();
    }

    streams.cameBack("stays");
    streams.endResumable(false);
    streams.endLeftBehind();

    assertThat(ended).containsExactly("leaves");
  }
}
