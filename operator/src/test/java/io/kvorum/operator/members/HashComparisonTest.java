package io.kvorum.operator.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// When the voters are hashed, and when their hashes are kept.
final class HashComparisonTest {
  private static final List<StoreAlarm> ALARM =
      List.of(new StoreAlarm(StoreAlarm.Type.CORRUPT, "1"));

  private final HashComparison comparison = new HashComparison();
  private final AtomicInteger calls = new AtomicInteger();

  @Test
  void slowHash_holdsUpNothing_andIsComputedOnce() {
    var slow = new CompletableFuture<String>();
    var voters =
        Map.of("a", voter("a", 0, "x"), "b", new HashComparison.Voter("b", _ -> slow.join()));
    assertThat(comparison.poll(ALARM, voters)).containsEntry("b", MemberHealth.HASHING);
    slow.complete("y");
    assertThat(finish(voters)).isEqualTo(Map.of("a", "x", "b", "y"));
    assertThat(finish(Map.of("a", voter("a", 0, "x")))).isEqualTo(Map.of("a", "x"));
    assertThat(calls).hasValue(1);
  }

  @Test
  void hashes_outliveNoRestartAndNoAlarm() {
    assertThat(finish(Map.of("a", voter("first", 0, "x")))).containsValue("x");
    assertThat(finish(Map.of("a", voter("second", 0, "y")))).containsValue("y");
    assertThat(comparison.poll(List.of(), Map.of())).isEmpty();
    assertThat(finish(Map.of("a", voter("second", 0, "z")))).containsValue("z");
  }

  /// It may have installed a snapshot meanwhile, which needs no restart.
  @Test
  void voterThatWasAway_isHashedAgain() {
    HashComparison.Voter stays = voter("a", 0, "x");
    assertThat(finish(Map.of("a", stays, "b", voter("b", 0, "y")))).containsEntry("b", "y");
    assertThat(finish(Map.of("a", stays))).containsOnlyKeys("a");
    assertThat(finish(Map.of("a", stays, "b", voter("b", 0, "x")))).containsEntry("b", "x");
  }

  @Test
  void compactionBetweenHashes_discardsThem() {
    assertThat(finish(Map.of("a", voter("a", 1, "x"), "b", voter("b", 2, "y")))).isEmpty();
    var again = Map.of("a", voter("a", 2, "y"), "b", voter("b", 2, "y"));
    Await.until(
        "both agree",
        Duration.ofMinutes(1),
        () -> finish(again).equals(Map.of("a", "y", "b", "y")));
  }

  private HashComparison.Voter voter(String process, long compactRevision, String hash) {
    return new HashComparison.Voter(
        process,
        compacted -> {
          calls.incrementAndGet();
          compacted.accept(compactRevision);
          return hash;
        });
  }

  private Map<String, String> finish(Map<String, HashComparison.Voter> voters) {
    var hashes = new HashMap<String, String>();
    Await.until(
        "all have hashed",
        Duration.ofMinutes(1),
        () -> {
          hashes.clear();
          hashes.putAll(comparison.poll(ALARM, voters));
          return !hashes.containsValue(MemberHealth.HASHING);
        });
    return hashes;
  }
}
