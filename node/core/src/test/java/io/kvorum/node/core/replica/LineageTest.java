package io.kvorum.node.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.replica.Lineage.LogEpoch;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Which members may talk to each other, and when one must stop.
final class LineageTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId THREE = new MemberId(3);

  /// Parses the revision of the origin, the commit index, and epochs. `a2@5` is the epoch a of term
  /// 2, which begins at index 5.
  private static Lineage lineage(String text) {
    String[] words = text.split(" ", -1);
    return new Lineage(
        new StateOrigin(Long.parseLong(words[0]), 0),
        Stream.of(words)
            .skip(2)
            .map(word ->
                new LogEpoch(
                    word.charAt(0), Long.parseLong(word.substring(3)), word.charAt(1) - '0'))
            .toList(),
        Long.parseLong(words[1]));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "two new members,              0 1,             0 1,",
    "restored from one backup,     11 1,            11 9 a2@2,",
    "a joining member,             0 0,             11 9 a2@2,",
    "a member that lags,           0 5 a2@2,        0 9 a2@2 b3@7,",
    "a deposed leader,             0 6 a2@2 c3@7,   0 9 a2@2 b4@8,",
    "epochs too old to be listed,  0 5 a2@2,        0 90 y8@70 z9@80,",
    "terms that are not known,     0 9 a0@2 b3@7,   0 20 a0@2 b0@7 c5@15,",
    "one member restored,          11 1,            0 9 a2@2,           2 with an empty store",
    "different backups,            11 1,            12 1,               a backup at revision 12",
    "formed twice,                 0 9 a2@2,        0 5 b3@2,           gone on separately",
    "old copies have gone on,      0 9 a2@2,        0 7 a2@2 b3@7,      gone on separately",
    "two leaders in one term,      0 1 a2@2,        0 1 b2@2,           gone on separately",
  })
  void conflict_isFoundOnBothSides(String what, String one, String other, String expected) {
    var found = lineage(one).conflict(ONE, TWO, lineage(other));
    assertThat(found.isPresent()).isEqualTo(expected != null);
    found.ifPresent(text -> assertThat(text).contains(expected));
    assertThat(lineage(other).conflict(TWO, ONE, lineage(one)).isPresent())
        .isEqualTo(expected != null);
  }

  @Test
  void leaderThatLacksCommittedEntries_isNotHeard_evenBeforeItCommits() {
    Lineage own = lineage("0 9 a2@2");
    Lineage leader = lineage("0 6 a2@2 b3@7");
    assertThat(own.conflict(ONE, TWO, leader)).isEmpty();
    assertThat(own.isContradictedBy(leader, 3)).isTrue();
    assertThat(own.isContradictedBy(leader, 4)).as("Raft tells it the later term").isFalse();
    assertThat(own.isContradictedBy(lineage("0 6 a2@2 b3@10"), 3)).isFalse();
  }

  private static Membership voters(int count) {
    return Membership.of(
        LongStream.rangeClosed(1, count).mapToObj(MemberId::new).toList(),
        List.of(new MemberId(9)));
  }

  @Test
  void onlyFreshConflictsWithAMajority_stopAMember() {
    var conflicts = new Conflicts(10);
    conflicts.add(TWO, "two", 0);
    conflicts.add(TWO, "two", 1);
    conflicts.add(new MemberId(9), "a learner", 2);
    assertThat(conflicts.withLargerSide(voters(2))).isEmpty();
    assertThat(conflicts.withLargerSide(voters(3))).isEmpty();
    conflicts.add(THREE, "three", 12);
    assertThat(conflicts.withLargerSide(voters(3))).isEmpty();
    conflicts.add(TWO, "two", 13);
    assertThat(conflicts.withLargerSide(voters(5))).isEmpty();
    assertThat(conflicts.withLargerSide(voters(3))).containsExactly("two", "three");
    assertThat(conflicts.includesStranger(voters(3))).isFalse();
  }

  /// A cluster has grown, and some of its first members begin again with their first flags.
  @Test
  void ofTwoSidesThatEachHaveAQuorum_onlyTheSmallerStops() {
    for (int size = 3; size <= 7; size++) {
      for (int listed = 1; listed < size; listed++) {
        for (int again = listed / 2 + 1; again <= listed && size - again > size / 2; again++) {
          var atFirst = new Conflicts(10);
          var atLast = new Conflicts(10);
          for (int member = 1; member <= size; member++) {
            (member > again ? atFirst : atLast).add(new MemberId(member), "conflict", 0);
          }
          String mix = "%d of %d listed, in a cluster of %d".formatted(again, listed, size);
          assertThat(atFirst.withLargerSide(voters(listed))).as(mix).isNotEmpty();
          assertThat(atFirst.includesStranger(voters(listed))).as(mix).isTrue();
          assertThat(atLast.withLargerSide(voters(size))).as(mix).isEmpty();
        }
      }
    }
  }
}
