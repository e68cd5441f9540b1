package io.kvorum.node.server.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OpenStreamsTest {
  @Test
  void waitingCall_endsByItsLease() {
    var streams = new OpenStreams();
    var ended = new ArrayList<Long>();
    for (long lease : List.of(1L, 2L)) {
      var _ =
          streams.register(
              CallScope.withoutCancellation(new ClientMemory(Machine.ofProcess(), 1 << 20).own()),
              lease,
              _ -> ended.add(lease));
    }

    streams.endResumable();
    streams.endWaiting(lease -> lease == 2);

    assertThat(ended).containsExactly(2L);
  }
}
