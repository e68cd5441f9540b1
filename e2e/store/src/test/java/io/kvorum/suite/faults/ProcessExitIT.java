package io.kvorum.suite.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.Workload;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A member always exits when it must, whatever its threads are doing, and releases its resources.
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("store")
final class ProcessExitIT {

  private static final List<Cause> CAUSES = List.of(Cause.values());
  private static final int ROUNDS =
      Effort.wanted() == Effort.SOAK ? 1_000 : Effort.choose(CAUSES.size(), 20);
  private static final int CLIENTS = 8;
  private static final int WRITES_PER_ROUND = 50;
  private static final int METRICS_PORT = 2381;
  private static final Duration BOUND = Duration.ofMinutes(1);

  @TempDir private Path directory;

  /// Why a member ends that clients write to.
  private enum Cause {
    TOLD_TWICE,
    TERMINAL_GONE,
    DISK_FULL,
    PORT_TAKEN
  }

  @Test
  void memberUnderLoad_ends() throws Exception {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1).start()) {
      MemberProcess member = cluster.member(0);
      List<String> endpoints = List.of(member.endpoint());
      Workload load =
          Workload.start(CLIENTS, "end/", Duration.ofMillis(Effort.choose(30, 0)), () -> endpoints);
      for (int round = 0; round < ROUNDS; round++) {
        long wanted = load.acknowledged() + WRITES_PER_ROUND;
        Await.until("writes", BOUND, () -> load.acknowledged() >= wanted);
        Cause cause = CAUSES.get(round % CAUSES.size());
        assertThat(end(member, cause)).as("round %s: %s", round, cause).isTrue();
        cluster.start();
      }
      load.stop();
      assertThat(load.violations(endpoints)).as(load.summary()).isEmpty();
    }
  }

  /// Whether it ended with the right code.
  private static boolean end(MemberProcess member, Cause cause) throws IOException {
    Program program = member.program();
    return switch (cause) {
      case TOLD_TWICE -> {
        program.signal("TERM");
        program.signal("TERM");
        int code = program.awaitExit(BOUND);
        // It may have been quicker than the second signal.
        yield code == 0 || code == 128 + 15;
      }
      case TERMINAL_GONE -> {
        program.signal("HUP");
        yield program.awaitExit(BOUND) == 0;
      }
      case DISK_FULL -> {
        Fault.FillDisk.fill(program);
        yield program.awaitExit(BOUND) == Fault.FillDisk.DISK_FAILED;
      }
      case PORT_TAKEN -> {
        program.signal("TERM");
        yield program.awaitExit(BOUND) == 0 && startWithTakenPort(member) == 71;
      }
    };
  }

  /// The port is the last thing that a member opens: its database is at work by then.
  private static int startWithTakenPort(MemberProcess member) throws IOException {
    InetAddress address = InetAddress.ofLiteral(Loopback.next(METRICS_PORT));
    try (var taken = new ServerSocket(METRICS_PORT, 0, address)) {
      String metrics = "http://" + address.getHostAddress() + ":" + taken.getLocalPort();
      return member
          .launch()
          .with(
              member
                  .flags("--", true, member.name() + "=" + member.peerUrl(), "new")
                  .toArray(String[]::new))
          .with("--listen-metrics-urls=" + metrics)
          .run(BOUND)
          .exitCode();
    }
  }
}
