package io.kvorum.node.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Machine;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ChunkBacklogTest {
  private final ClientMemory memory = new ClientMemory(Machine.ofProcess(), 16 << 20);
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final Semaphore permits = new Semaphore(1);
  private final List<String> brokenOff = new ArrayList<>();

  @Test
  void stalledResponses_areBrokenOffBeyondTheLimit() {
    channel.freezeTime();
    memory.open(channel);
    List<ChunkBacklog> all = List.of(offer("reading"), offer("first"), offer("second"));
    all.getFirst().taken();

    channel.advanceTimeBy(ChunkBacklog.STALL_MILLIS, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    assertThat(brokenOff).containsExactly("second");

    all.forEach(ChunkBacklog::close);
    assertThat(permits.availablePermits()).isOne();
  }

  private ChunkBacklog offer(String name) {
    var backlog =
        new ChunkBacklog(ConnectionMemory.of(channel), permits, () -> brokenOff.add(name));
    backlog.offered();
    channel.runPendingTasks();
    return backlog;
  }
}
