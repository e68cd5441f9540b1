package io.kvorum.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// What a query relies on in a metric.
///
/// @param labels sorted, without the `le` of a histogram
public record MetricShape(String type, List<String> labels) {

  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `(\\w+)` \\| (\\w+) \\|([^|]*)\\| (?!missing: )(gauge: )?");
  private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (\\S+) (\\w+)");
  private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)(\\{.*})? ");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"(?:[^\"\\\\]|\\\\.)*+\"");
  private static final Pattern WORD = Pattern.compile("(\\w+)");

  /// By name, the metrics that the manual of a checkout says that Kvorum has.
  public static Map<String, MetricShape> inManual(Path checkout) throws IOException {
    var shapes = new TreeMap<String, MetricShape>();
    String page = Files.readString(checkout.resolve("docs/run/metrics.md"));
    for (MatchResult row : ROW.matcher(page).results().toList()) {
      String type = row.group(4) == null ? row.group(2) : "gauge";
      shapes.put(row.group(1), new MetricShape(type, labels(WORD.matcher(row.group(3)))));
    }
    return shapes;
  }

  /// By name, the metrics that have a sample in a response of `/metrics`.
  public static Map<String, MetricShape> inScrape(String page) {
    var types = new HashMap<String, String>();
    TYPE.matcher(page).results().forEach(line -> types.put(line.group(1), line.group(2)));
    var shapes = new TreeMap<String, MetricShape>();
    for (MatchResult sample : SAMPLE.matcher(page).results().toList()) {
      String name = sample.group(1).replaceFirst("_bucket$", "");
      String type = types.get(name);
      if (type != null) {
        shapes.put(name, new MetricShape(type, labels(LABEL.matcher(sample.group()))));
      }
    }
    return shapes;
  }

  private static List<String> labels(Matcher found) {
    return found
        .results()
        .map(label -> label.group(1))
        .filter(label -> !label.equals("le"))
        .sorted()
        .toList();
  }
}
