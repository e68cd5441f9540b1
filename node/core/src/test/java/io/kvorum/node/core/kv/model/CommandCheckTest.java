package io.kvorum.node.core.kv.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CommandCheckTest {

  private static final int MAX_OPERATIONS = 128;

  @Test
  void put_isADuplicate_exactlyIfADeletionHasItsKey() {
    Seeds.forEach(
        2_000,
        random -> {
          List<Command.DeleteRange> deletes =
              Stream.generate(() -> new Command.DeleteRange(key(random), end(random), false))
                  .limit(random.nextInt(8))
                  .toList();
          Bytes key = key(random);
          var branch = new ArrayList<Operation>();
          deletes.forEach(
              delete -> branch.add(random.nextBoolean() ? delete : txn(List.of(delete))));
          branch.add(Command.Put.of(key, Bytes.EMPTY));

          assertThat(CommandCheck.rejection(txn(branch), MAX_OPERATIONS).isPresent())
              .isEqualTo(deletes.stream().anyMatch(delete -> delete.range().wants(key)));
        });
  }

  /// Each path through it is short enough.
  @Test
  void treeOfTransactions_isTooLarge() {
    Operation read = RangeQuery.of(Bytes.utf8("k"));
    Command.Txn twoLevels = txn(Collections.nCopies(40, txn(Collections.nCopies(40, read))));

    assertThat(CommandCheck.rejection(twoLevels, MAX_OPERATIONS)).isEmpty();
    assertThat(CommandCheck.rejection(txn(Collections.nCopies(40, twoLevels)), MAX_OPERATIONS))
        .contains(new Outcome.TooManyOperations(MAX_OPERATIONS));
  }

  private static Command.Txn txn(List<Operation> branch) {
    return new Command.Txn(List.of(), branch, List.of());
  }

  private static Bytes key(RandomGenerator random) {
    return Bytes.utf8(Integer.toString(random.nextInt(10)));
  }

  private static Bytes end(RandomGenerator random) {
    return switch (random.nextInt(10)) {
      case 0 -> Bytes.utf8("\0");
      case 1, 2 -> Bytes.EMPTY;
      default -> key(random);
    };
  }
}
