package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import org.junit.jupiter.api.Test;

final class LatestViewTest {

  @Test
  void retain_afterClose_failsInsteadOfSpinning() {
    var views = new LatestView(KvStateMachine.open(new MemoryStore()).view());
    views.close();

    assertThatThrownBy(views::retain).isInstanceOf(IllegalStateException.class);
  }
}
