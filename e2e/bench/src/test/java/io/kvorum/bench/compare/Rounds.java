package io.kvorum.bench.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Locale;
import java.util.function.DoubleFunction;

/// What one system measured in the rounds of one case.
record Rounds(double median, double lowest, double highest) {
  static Rounds of(JsonNode system) {
    var all =
        system.required("rounds").valueStream().mapToDouble(JsonNode::asDouble).summaryStatistics();
    return new Rounds(system.required("median").asDouble(), all.getMin(), all.getMax());
  }

  static Rounds single(double value) {
    return new Rounds(value, value, value);
  }

  /// The median, and the range in brackets. Each is divided by `unit`.
  String text(String format, double unit) {
    DoubleFunction<String> shown = value -> String.format(Locale.ROOT, format, value / unit);
    // The word joiner keeps a narrow cell from wrapping at the dash.
    return "%s (%s–\u2060%s)"
        .formatted(shown.apply(median), shown.apply(lowest), shown.apply(highest));
  }
}
