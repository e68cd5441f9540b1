package io.kvorum.node.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.sim.LinearizabilityChecker.Result;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/// Which histories the checker explains and which it does not.
class LinearizabilityTest {
  private static final ClientOperation.Result DONE = new ClientOperation.Result.Done();

  @Test
  void answersInOrder_areExplained() {
    assertThat(LinearizabilityChecker.of(List.of(put(1, 1, 2), get(0, 3, 4))))
        .isEqualTo(Result.UNEXPLAINED);
    assertThat(LinearizabilityChecker.of(List.of(put(1, 1, 2), get(1, 3, 4))))
        .isEqualTo(Result.EXPLAINED);
  }

  @Test
  void overlappingOperations_mayComeInAnyOrder() {
    assertThat(LinearizabilityChecker.of(List.of(put(1, 1, 4), get(0, 2, 3))))
        .isEqualTo(Result.EXPLAINED);
    assertThat(LinearizabilityChecker.of(List.of(put(1, 1, 6), get(1, 2, 3), get(0, 4, 5))))
        .as("what one has seen, a later one cannot miss")
        .isEqualTo(Result.UNEXPLAINED);
  }

  @Test
  void writeOfUnknownFate_mayTakeEffectLateOrNever() {
    ClientOperation unknown = new ClientOperation(0, new ClientOperation.Request.Put(2), 1);
    assertThat(LinearizabilityChecker.of(List.of(unknown, get(0, 2, 3), get(2, 4, 5))))
        .isEqualTo(Result.EXPLAINED);
    assertThat(LinearizabilityChecker.of(List.of(unknown, get(0, 2, 3), get(0, 4, 5))))
        .isEqualTo(Result.EXPLAINED);
    assertThat(LinearizabilityChecker.of(List.of(unknown, get(2, 2, 3), get(0, 4, 5))))
        .isEqualTo(Result.UNEXPLAINED);
  }

  @Test
  void compareAndSet_winsOnce() {
    assertThat(LinearizabilityChecker.of(List.of(swap(0, 1, DONE, 1, 4), swap(0, 2, DONE, 2, 3))))
        .isEqualTo(Result.UNEXPLAINED);
    assertThat(
            LinearizabilityChecker.of(
                List.of(
                    swap(0, 1, DONE, 1, 4), swap(0, 2, new ClientOperation.Result.Seen(1), 2, 3))))
        .isEqualTo(Result.EXPLAINED);
  }

  /// Histories made by a real register are always explained.
  @Test
  void historiesOfARegister_areExplained() {
    Seeds.forEach(
        200,
        random -> {
          assertThat(LinearizabilityChecker.of(registersHistory(random)))
              .isEqualTo(Result.EXPLAINED);
        });
  }

  private static List<ClientOperation> registersHistory(RandomGenerator random) {
    var history = new ArrayList<ClientOperation>();
    long value = ClientOperation.NOTHING;
    for (int i = 1; i <= 40; i++) {
      long effect = i * 10L;
      long invoked = effect - random.nextInt(30);
      long returned = effect + random.nextInt(1, 30);
      boolean writes = random.nextBoolean();
      history.add(writes ? put(i, invoked, returned) : get(value, invoked, returned));
      value = writes ? i : value;
    }
    return history;
  }

  private static ClientOperation put(long value, long invoked, long returned) {
    return ended(
        new ClientOperation(0, new ClientOperation.Request.Put(value), invoked), DONE, returned);
  }

  private static ClientOperation get(long value, long invoked, long returned) {
    return ended(
        new ClientOperation(0, new ClientOperation.Request.Get(), invoked),
        new ClientOperation.Result.Seen(value),
        returned);
  }

  private static ClientOperation swap(
      long expected, long value, ClientOperation.Result result, long invoked, long returned) {
    return ended(
        new ClientOperation(0, new ClientOperation.Request.CompareAndSet(expected, value), invoked),
        result,
        returned);
  }

  private static ClientOperation ended(
      ClientOperation operation, ClientOperation.Result result, long moment) {
    operation.end(result, moment);
    return operation;
  }
}
