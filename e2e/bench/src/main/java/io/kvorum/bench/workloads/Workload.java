package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.BATCH;
import static io.kvorum.bench.workloads.Dimension.KEY;
import static io.kvorum.bench.workloads.Dimension.KEYS;
import static io.kvorum.bench.workloads.Dimension.NEIGHBOUR;
import static io.kvorum.bench.workloads.Dimension.VALUE;

import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A fixed amount of work. Its text, such as `put,list keys=100 value=1M`, determines every
/// request.
public final class Workload {

  /// Workloads that once ended a member, failed, or cost many times etcd's.
  static final Map<String, String> NAMED =
      Map.of(
          "long-keys", "grant,put,revoke keys=50k key=8192 batch=100 similar",
          "large-page", "put,pages keys=320 value=500k limit=10k",
          "large-events", "watch,put keys=200 value=500k clients=20",
          "slow-readers",
              "put,link,list keys=140 value=500k clients=2 connections=2 reads=2 mbits=24",
          "many-watchers", "watch-keys,put keys=1k batch=100 watchers=200k",
          "large-neighbours", "put,list keys=100 value=600 neighbour=1M reads=100",
          "queue", "put,delete,compact,first keys=14k value=100 clients=32 reads=1k",
          "large-transaction", "put keys=10k value=4500 batch=10k",
          "large-deletion", "put,delete-prefix keys=100 value=1M",
          "large-lists", "put,list keys=3k value=10k batch=100 reads=10");

  static final int DEFAULT_REQUEST_BYTES = 1_572_864;
  static final int RAISED_REQUEST_BYTES = 50 << 20;

  private static final int DEFAULT_OPERATIONS = 128;
  private static final Pattern QUANTITY = Pattern.compile("(\\d+)(?:([kMG])(i?))?");

  private final String name;
  private final List<Step> steps;
  private final Map<Dimension, Integer> sizes = new EnumMap<>(Dimension.class);

  Workload(String name, List<Step> steps) {
    this.name = name;
    this.steps = List.copyOf(steps);
  }

  /// Reads a workload's name or text.
  public static Workload parse(String text) {
    String[] words = NAMED.getOrDefault(text, text).strip().split(" +", -1);
    var workload = new Workload(NAMED.containsKey(text) ? text : "'" + text + "'", steps(words[0]));
    for (int i = 1; i < words.length; i++) {
      String[] pair = words[i].split("=", 2);
      workload =
          workload.with(
              constant(Dimension.values(), pair[0]), pair.length == 1 ? 1 : quantity(pair[1]));
    }
    return workload;
  }

  static List<Step> steps(String text) {
    return Stream.of(text.split(",", -1)).map(word -> constant(Step.values(), word)).toList();
  }

  private static <E extends Enum<E>> E constant(E[] all, String word) {
    List<String> words = Stream.of(all).map(Workload::word).toList();
    if (!words.contains(word)) {
      throw new IllegalArgumentException("'%s' is unknown; use one of %s".formatted(word, words));
    }
    return all[words.indexOf(word)];
  }

  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /// Reads a number such as `500k` or `1Gi`.
  public static long quantity(String text) {
    Matcher match = QUANTITY.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "'%s' is not a number such as 7, 500k or 1Gi".formatted(text));
    }
    int power = match.group(2) == null ? 0 : 1 + "kMG".indexOf(match.group(2));
    return Long.parseLong(match.group(1))
        * Math.powExact(text.endsWith("i") ? 1024L : 1000L, power);
  }

  Workload with(Dimension dimension, long size) {
    var copy = new Workload(name, steps);
    copy.sizes.putAll(sizes);
    copy.sizes.put(dimension, Math.clamp(size, dimension.least, Integer.MAX_VALUE));
    return copy;
  }

  /// The argument that selects it.
  String name() {
    return name;
  }

  List<Step> steps() {
    return steps;
  }

  int get(Dimension dimension) {
    return sizes.getOrDefault(dimension, dimension.least);
  }

  boolean has(Dimension dimension) {
    return get(dimension) > dimension.least;
  }

  int batch() {
    return Math.min(get(BATCH), get(KEYS));
  }

  /// An upper bound of the largest request.
  long requestBytes() {
    long keyBytes = (get(KEY) + 40L) * (steps.contains(Step.UPDATE) ? 3 : 1);
    return batch() * (keyBytes + get(VALUE) + get(NEIGHBOUR));
  }

  boolean needsRaisedLimits() {
    int operations = 1 + (has(NEIGHBOUR) ? 1 : 0) + (steps.contains(Step.UPDATE) ? 1 : 0);
    return requestBytes() > DEFAULT_REQUEST_BYTES || batch() * operations > DEFAULT_OPERATIONS;
  }

  @Override
  public String toString() {
    return steps.stream().map(Workload::word).collect(Collectors.joining(","))
        + sizes.keySet().stream()
            .filter(this::has)
            .map(each -> " " + word(each) + (each.extreme == 1 ? "" : "=" + get(each)))
            .collect(Collectors.joining());
  }
}
