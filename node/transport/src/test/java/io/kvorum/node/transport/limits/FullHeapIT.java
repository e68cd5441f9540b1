package io.kvorum.node.transport.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// [ClientMemory] notices when a real heap is nearly full. `ClientMemoryTest` has a fake one.
@Tag("store")
final class FullHeapIT {

  @Test
  void largeWork_waitsOnlyWhileACollectionLeavesTheHeapNearlyFull() {
    // A member's collector and generations. Without TLABs the heap's usage is exact.
    Program.Result result =
        Program.java("-XX:+UseSerialGC", "-Xms96m", "-Xmx96m", "-Xmn40m", "-XX:SurvivorRatio=6")
            .with("-XX:-UseTLAB", "-XX:TieredStopAtLevel=1")
            .with("-cp", System.getProperty("java.class.path"), Filler.class.getName())
            .run(Duration.ofMinutes(2));

    assertThat(result.output().lines())
        .as(result.errors())
        .containsExactly(
            "80 % live: runs",
            "90 % used, not yet collected: runs", "90 % live: waits", "released: runs");
  }

  /// Fills its heap, and prints whether a second piece of large work may run.
  static final class Filler {
    private static final long WORK_BYTES = 4 << 20;
    private static final List<byte[]> held = new ArrayList<>();

    private Filler() {}

    public static void main(String[] arguments) {
      ConnectionMemory connection = ClientMemory.ofHeap(Machine.ofProcess()).own();
      try (Permit first = connection.permit()) {
        assertThat(first.tryAcquire(WORK_BYTES)).isTrue();
        fillAndCollect(80);
        report("80 % live", connection);
        fill(90);
        report("90 % used, not yet collected", connection);
        fillAndCollect(90);
        report("90 % live", connection);
        held.clear();
        System.gc();
        report("released", connection);
      }
    }

    private static void fillAndCollect(int percent) {
      do {
        fill(percent);
        System.gc();
      } while (usedPercent() < percent);
    }

    private static void fill(int percent) {
      while (usedPercent() < percent) {
        held.add(new byte[64 << 10]);
      }
    }

    private static long usedPercent() {
      Runtime heap = Runtime.getRuntime();
      return 100 * (heap.totalMemory() - heap.freeMemory()) / heap.maxMemory();
    }

    private static void report(String state, ConnectionMemory connection) {
      try (Permit second = connection.permit()) {
        System.out.println(state + ": " + (second.tryAcquire(WORK_BYTES) ? "runs" : "waits"));
      }
    }
  }
}
