package io.kvorum.node.server.cluster.corruption;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.raft.MemberId;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Who is accused, and when nobody can be.
final class HashAgreementTest {

  /// @param hashes of members 1, 2, …; `-` is one that could not be asked, `L` before one a
  ///   learner, and `+` a member at a later revision
  /// @param wrong the accused, or why there is none
  @ParameterizedTest
  @CsvSource({
    "a a a, none",
    "a a b, 3",
    "b a a, 1",
    "a a +a, 3",
    "a a -, none",
    "a - -, unknown",
    "a b -, torn",
    "a b c, torn",
    "a, none",
    "a b, torn",
    "a a b b, torn",
    "a a a b c, 4 5",
    "a a b - -, torn",
    "a a La, none",
    "a a Lb, 3",
    "a - La, unknown",
    "a b La Lb, torn",
  })
  void accused(String hashes, String wrong) {
    List<String> texts = Arrays.asList(hashes.split(" ", -1));
    var known = new TreeMap<MemberId, HashAgreement.State>();
    var voters = new TreeSet<MemberId>();
    for (int i = 0; i < texts.size(); i++) {
      var member = new MemberId(i + 1);
      String text = texts.get(i);
      if (!text.startsWith("L")) {
        voters.add(member);
      }
      if (!text.equals("-")) {
        known.put(
            member,
            new HashAgreement.State(text.startsWith("+") ? 2 : 1, text.charAt(text.length() - 1)));
      }
    }
    HashAgreement expected =
        switch (wrong) {
          case "torn" -> new HashAgreement.Torn();
          case "unknown" -> new HashAgreement.Unknown();
          case "none" -> new HashAgreement.Agreed(new TreeSet<>());
          case String numbers ->
              new HashAgreement.Agreed(
                  new TreeSet<>(
                      Arrays.stream(numbers.split(" ", -1)).map(MemberId::parse).toList()));
        };
    assertThat(HashAgreement.of(known, voters)).isEqualTo(expected);
  }
}
