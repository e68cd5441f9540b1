package io.kvorum.bench.compare;

import io.kvorum.bench.results.BenchMetric;
import java.util.List;
import java.util.Locale;

/// A table of one metric as SVG, with a bar for each ratio of Kvorum to etcd. The scale is
/// logarithmic, so that a loss looks as large as the same gain.
final class RatioPlot {
  private static final int ROW_PIXELS = 22;
  private static final int PIXELS_PER_DOUBLING = 30;
  private static final int MAX_BAR_PIXELS = 4 * PIXELS_PER_DOUBLING;
  private static final int AXIS_X = 660;

  record Row(String label, double etcd, double kvorum) {
    double ratio() {
      return kvorum / etcd;
    }

    /// Above 1 if Kvorum is better.
    double gain(BenchMetric metric) {
      return metric == BenchMetric.RATE ? ratio() : 1 / ratio();
    }
  }

  private RatioPlot() {}

  static String svg(BenchMetric metric, List<Row> rows) {
    int height = (rows.size() + 1) * ROW_PIXELS + 10;
    var body = new StringBuilder();
    for (int i = 0; i < rows.size(); i++) {
      body.append(row(metric, rows.get(i), (i + 2) * ROW_PIXELS));
    }
    return """
    <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 800 %1$d" width="800" font-family="sans-serif" font-size="13" text-anchor="end">
    <rect width="800" height="%1$d" fill="#fff"/>
    <g font-weight="bold">%2$s
    <text x="%3$d" y="%4$d" dx="-8">etcd is better</text><text x="%3$d" y="%4$d" dx="8" text-anchor="start">Kvorum is better</text></g>
    %5$s<path d="M%3$d 8V%1$d" stroke="#555"/>
    </svg>
    """
        .formatted(
            height,
            cells(ROW_PIXELS, metric.text(), "etcd", "Kvorum", "ratio"),
            AXIS_X,
            ROW_PIXELS,
            body);
  }

  private static String row(BenchMetric metric, Row row, int y) {
    double gain = row.gain(metric);
    long pixels = Math.round(PIXELS_PER_DOUBLING * Math.log(gain) / Math.log(2));
    String ratio = String.format(Locale.ROOT, "%.2f×", row.ratio());
    return cells(y, row.label(), metric.format(row.etcd()), metric.format(row.kvorum()), ratio)
        + "<path d=\"M%d %dh%d\" stroke-width=\"14\" stroke=\"%s\"/>\n"
            .formatted(
                AXIS_X,
                y - 4,
                Math.clamp(pixels, -MAX_BAR_PIXELS, MAX_BAR_PIXELS),
                gain >= 1 ? "#2a6fb0" : "#d9822b");
  }

  private static String cells(int y, String label, String... values) {
    var text =
        new StringBuilder(
            "<text x=\"8\" y=\"%d\" text-anchor=\"start\">%s</text>".formatted(y, label));
    for (int i = 0; i < values.length; i++) {
      text.append("<text x=\"%d\" y=\"%d\">%s</text>".formatted(380 + 75 * i, y, values[i]));
    }
    return text.toString();
  }
}
