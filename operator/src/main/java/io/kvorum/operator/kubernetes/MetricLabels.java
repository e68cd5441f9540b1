package io.kvorum.operator.kubernetes;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import java.util.List;
import java.util.stream.Stream;

/// Every series of a cluster has the labels `namespace` and `name` first.
public final class MetricLabels {

  private MetricLabels() {}

  public static String[] names(String... more) {
    return join("namespace", "name", more);
  }

  public static String[] values(ResourceID cluster, String... more) {
    return join(cluster.getNamespace().orElse(""), cluster.getName(), more);
  }

  public static boolean areOf(ResourceID cluster, List<String> values) {
    return values.subList(0, 2).equals(List.of(values(cluster)));
  }

  private static String[] join(String first, String second, String[] more) {
    return Stream.concat(Stream.of(first, second), Stream.of(more)).toArray(String[]::new);
  }
}
