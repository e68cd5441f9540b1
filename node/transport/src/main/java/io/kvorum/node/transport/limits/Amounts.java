package io.kvorum.node.transport.limits;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/// An amount for each key. A key whose amount is 0 is forgotten. It is not thread-safe.
public final class Amounts {
  private final Map<Object, Long> amounts = new HashMap<>();
  private long total;

  public void add(Object key, long amount) {
    total += amount;
    if (amount != 0) {
      amounts.merge(key, amount, (old, more) -> old + more == 0 ? null : old + more);
    }
  }

  public long of(Object key) {
    return amounts.getOrDefault(key, 0L);
  }

  public long total() {
    return total;
  }

  int keys() {
    return amounts.size();
  }

  /// The key with the largest amount; an empty string if there is none.
  Object largest() {
    return amounts.isEmpty()
        ? ""
        : Collections.max(amounts.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /// Like [#largest], among the other keys.
  Object largestExcept(Object key) {
    return amounts.keySet().stream()
        .filter(each -> !each.equals(key))
        .max(Comparator.comparingLong(this::of))
        .orElse("");
  }
}
