package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// etcd and Kvorum live through the same [MetricsScenario]. After each step, every metric that the
/// docs call the same must be in its stated relation to etcd's.
@Tag("store")
final class MetricValuesIT {
  private static final Duration BOUND = Duration.ofSeconds(30);
  private static final Pattern SAME = Pattern.compile("(?m)^\\| `(\\w+)` .*\\| same \\|$");

  /// `metric-relations.txt` explains them.
  private enum Relation {
    EQUAL,
    EQUAL_INCREASE,
    BOTH_POSITIVE,
    BOTH_RISE
  }

  /// @param only the series that are compared
  private record Rule(String metric, Relation relation, Pattern only) {
    /// A histogram is compared by its count. A series that is absent counts as 0.
    Map<String, Double> select(Map<String, Double> samples) {
      var selected = new TreeMap<String, Double>();
      samples.forEach((series, value) -> {
        if (value != 0
            && series.startsWith(metric)
            && series.substring(metric.length()).matches("(_count)?[{ ].*")
            && only.matcher(series).find()) {
          selected.put(series, value);
        }
      });
      return selected;
    }
  }

  /// The samples of one cluster.
  private static final class Readings {
    final MetricsScenario story;
    Map<String, Double> now = Map.of();
    Map<String, Double> base = Map.of();
    final Set<String> risen = new TreeSet<>();

    Readings(MetricsScenario story) {
      this.story = story;
    }

    Map<String, Double> increase() {
      return Maps.transformEntries(now, (series, value) -> value - base.getOrDefault(series, 0.0));
    }

    Map<String, Double> compared(Rule rule) {
      return switch (rule.relation()) {
        case EQUAL -> rule.select(now);
        case EQUAL_INCREASE -> rule.select(increase());
        case BOTH_POSITIVE ->
            rule.select(now).entrySet().stream()
                .collect(
                    Collectors.toMap(
                        each -> each.getKey().replaceAll("\\{.*}", ""),
                        each -> Math.signum(each.getValue()),
                        Math::min));
        case BOTH_RISE -> Map.of();
      };
    }

    void read(boolean restartsCount) {
      now = story.samples();
      base = restartsCount ? now : base;
    }

    void noteRise(Rule rule) {
      if (rule.select(increase()).keySet().stream()
          .anyMatch(series -> series.endsWith(" infra0"))) {
        risen.add(rule.metric());
      }
    }
  }

  @Test
  void everyMetricCalledTheSame_hasARelation() throws IOException {
    String page = Files.readString(ProjectRoot.find().resolve("docs/run/metrics.md"));
    assertThat(rules().stream().map(Rule::metric))
        .containsExactlyInAnyOrderElementsOf(
            SAME.matcher(page).results().map(row -> row.group(1)).toList());
  }

  @Test
  void values_followThoseOfEtcd(@TempDir Path etcdDirectory, @TempDir Path ourDirectory)
      throws IOException {
    List<Rule> rules = rules();
    try (var etcdStory = new MetricsScenario(Product.ETCD, etcdDirectory);
        var ourStory = new MetricsScenario(Product.KVORUM, ourDirectory)) {
      var etcd = new Readings(etcdStory);
      var ours = new Readings(ourStory);
      for (MetricsScenario.Step step : MetricsScenario.STEPS) {
        step.action().accept(etcdStory);
        step.action().accept(ourStory);
        Await.until(
            "the metrics agree after the step " + step.name(),
            BOUND,
            () -> agree(rules, etcd, ours, step.polls()));
        rules.forEach(etcd::noteRise);
        rules.forEach(ours::noteRise);
      }
      List<String> rising =
          rules.stream()
              .filter(rule -> rule.relation() == Relation.BOTH_RISE)
              .map(Rule::metric)
              .toList();
      assertThat(etcd.risen).as("etcd").containsAll(rising);
      assertThat(ours.risen).as("Kvorum").containsAll(rising);
    }
  }

  /// Throws the differences, so that a timeout shows them.
  private static boolean agree(
      List<Rule> rules, Readings etcd, Readings ours, boolean restartsCount) {
    etcd.read(restartsCount);
    ours.read(restartsCount);
    var differences = new ArrayList<String>();
    for (Rule rule : rules) {
      Map<String, Double> expected = etcd.compared(rule);
      Map<String, Double> actual = ours.compared(rule);
      for (String series : Sets.union(expected.keySet(), actual.keySet())) {
        if (!Objects.equals(expected.get(series), actual.get(series))) {
          differences.add(
              "%s: etcd %s, Kvorum %s".formatted(series, expected.get(series), actual.get(series)));
        }
      }
    }
    if (!differences.isEmpty()) {
      throw new IllegalStateException(String.join("\n", differences));
    }
    return true;
  }

  private static List<Rule> rules() throws IOException {
    return Files.readAllLines(
            ProjectRoot.find()
                .resolve("e2e/store/src/test/resources/monitoring/metric-relations.txt"))
        .stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> line.split(" +", 3))
        .map(words ->
            new Rule(
                words[1],
                Relation.valueOf(words[0]),
                Pattern.compile(words.length > 2 ? words[2] : "")))
        .toList();
  }
}
