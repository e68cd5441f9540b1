package io.kvorum.suite.conformance;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Counts the steps that did not have to agree. A comparison that excuses many proves little.
final class ExemptionCounts {

  /// About three times what is seen.
  private static final double MAX_EXCUSED_SHARE = 0.03;

  private static final double MAX_UNANSWERED_SHARE = 0.005;

  private final Map<String, Integer> byReason = new TreeMap<>();
  private int agreed;
  private int excused;
  private int unanswered;

  void add(SequenceChecker.Findings findings) {
    agreed += findings.agreed().size();
    excused += findings.excused().size();
    unanswered += findings.unanswered().size();
    findings.excused().forEach(row -> byReason.merge(row.reason(), 1, Integer::sum));
  }

  /// One line for each limit that is exceeded.
  List<String> excess() {
    var excess = new ArrayList<String>();
    if (excused > MAX_EXCUSED_SHARE * steps()) {
      excess.add("known differences excuse %d of %d steps".formatted(excused, steps()));
    }
    if (unanswered > MAX_UNANSWERED_SHARE * steps()) {
      excess.add("etcd did not answer %d of %d steps".formatted(unanswered, steps()));
    }
    return excess;
  }

  private int steps() {
    return agreed + excused + unanswered;
  }

  @Override
  public String toString() {
    var text =
        new StringBuilder(
            "conformance: %d steps agree, %d are excused, etcd did not answer %d%n"
                .formatted(agreed, excused, unanswered));
    byReason.forEach((reason, count) -> text.append("%7d %s%n".formatted(count, reason)));
    return text.toString();
  }
}
