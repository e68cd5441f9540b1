package io.kvorum.testkit;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// What users of one version may rely on, such as that a command has a flag, and that the flag has
/// a certain default. A later version may add facts. Each that it loses is a break.
public final class Facts {

  private final Map<List<String>, Set<String>> byPath = new LinkedHashMap<>();

  /// Notes a fact about a thing.
  ///
  /// @param path where the thing is. The last element is its name in the changelog.
  public void add(String fact, String... path) {
    byPath.computeIfAbsent(List.of(path), _ -> new LinkedHashSet<>()).add(fact);
  }

  /// The facts about a thing. There are none if the version lacks it.
  public Set<String> about(String... path) {
    return about(List.of(path));
  }

  private Set<String> about(List<String> path) {
    return Collections.unmodifiableSet(byPath.getOrDefault(path, Set.of()));
  }

  /// Fails with every break that the changelog does not name.
  public void assertKeptBy(Facts later, Changelog changelog) {
    List<String> breaks = breaksIn(later, changelog);
    if (!breaks.isEmpty()) {
      throw new AssertionError(Changelog.ADVICE + "\n" + String.join("\n", breaks));
    }
  }

  /// One sentence for each thing that has lost a fact, and that the changelog does not name. What
  /// has gone with its parent, as the flags of a command do, is no break of its own.
  List<String> breaksIn(Facts later, Changelog changelog) {
    return byPath.keySet().stream()
        .filter(path -> !later.about(path).containsAll(about(path)))
        .filter(path -> !hasLostAParent(path, later) && !changelog.names(path.getLast()))
        .map(path ->
            "%s: `%s` was %s, and is %s"
                .formatted(
                    String.join(", ", path.subList(0, path.size() - 1)),
                    path.getLast(),
                    about(path),
                    later.about(path).isEmpty() ? "gone" : later.about(path)))
        .toList();
  }

  private boolean hasLostAParent(List<String> path, Facts later) {
    return IntStream.range(1, path.size())
        .mapToObj(length -> path.subList(0, length))
        .anyMatch(parent -> byPath.containsKey(parent) && !later.byPath.containsKey(parent));
  }
}
