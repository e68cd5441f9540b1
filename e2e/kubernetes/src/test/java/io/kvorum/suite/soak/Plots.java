package io.kvorum.suite.soak;

import com.google.errorprone.annotations.FormatMethod;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// All series as one SVG, with a plot for each gauge. Each axis begins at zero.
final class Plots {
  private static final int WIDTH = 900;
  private static final int ROW_HEIGHT = 250;
  private static final int PLOT_WIDTH = 620;
  private static final int PLOT_HEIGHT = 185;
  private static final int LEGEND_LINE_HEIGHT = 14;
  private static final int MAX_TICKS = 6;
  private static final List<String> COLORS =
      List.of("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#000");

  private Plots() {}

  static String svg(List<Series> all, double minutes) {
    var rows = new StringBuilder();
    int height = 0;
    for (Gauge gauge : Gauge.values()) {
      List<Series> series = all.stream().filter(each -> each.gauge() == gauge).toList();
      rows.append(
          format(
              "<g transform='translate(60 %d)'>%n<text y='-10' font-weight='bold'>%s</text>%n%s</g>%n",
              height + 30, gauge.title, plot(series, minutes)));
      height += ROW_HEIGHT;
    }
    return format(
        """
        <svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %1$d %2$d' width='%1$d' font-family='sans-serif' font-size='12'>
        <rect width='%1$d' height='%2$d' fill='#fff'/>
        %3$s</svg>
        """,
        WIDTH, height, rows);
  }

  private static String plot(List<Series> series, double minutes) {
    double highest =
        series.stream()
            .flatMap(each -> each.samples().stream())
            .mapToDouble(Series.Sample::value)
            .reduce(1, Math::max);
    long top = (long) Math.ceil(highest / step(highest)) * step(highest);
    var svg = new StringBuilder();
    for (long value = 0; value <= top; value += step(highest)) {
      svg.append(
          format(
              "<path d='M0 %1$.1fh%2$d' stroke='#ddd'/><text x='-6' y='%1$.1f' dy='4' text-anchor='end'>%3$d</text>%n",
              y((double) value, top), PLOT_WIDTH, value));
    }
    for (long minute = 0; minute <= minutes; minute += step(minutes)) {
      svg.append(
          format(
              "<text x='%.1f' y='%d' text-anchor='middle'>%d min</text>%n",
              x((double) minute, minutes), PLOT_HEIGHT + 16, minute));
    }
    for (int i = 0; i < series.size(); i++) {
      String points =
          series.get(i).samples().stream()
              .map(each -> format("%.1f,%.1f", x(each.minute(), minutes), y(each.value(), top)))
              .collect(Collectors.joining(" "));
      svg.append(line(i, series.get(i).subject(), points));
    }
    return svg.toString();
  }

  /// A line with its entry in the legend. Dashes tell lines of one color apart.
  private static String line(int index, String subject, String points) {
    return format(
        "<g fill='none' stroke='%1$s' stroke-dasharray='%2$s'><polyline points='%3$s'/><path d='M%4$d %5$dh20' stroke-width='2'/></g>"
            + "<text x='%4$d' y='%5$d' dx='26' dy='4'>%6$s</text>%n",
        COLORS.get(index % COLORS.size()),
        index < COLORS.size() ? "none" : "4 2",
        points,
        PLOT_WIDTH + 15,
        index * LEGEND_LINE_HEIGHT,
        subject);
  }

  /// The distance between the ticks of an axis: 1, 2 or 5 times a power of ten.
  private static long step(double range) {
    for (long power = 1; ; power *= 10) {
      for (long step : List.of(power, 2 * power, 5 * power)) {
        if (range / (double) step <= MAX_TICKS + 0.5) {
          return step;
        }
      }
    }
  }

  private static double x(double minute, double minutes) {
    return PLOT_WIDTH * minute / minutes;
  }

  private static double y(double value, long top) {
    return PLOT_HEIGHT * (1 - value / (double) top);
  }

  @FormatMethod
  private static String format(String pattern, Object... arguments) {
    return String.format(Locale.ROOT, pattern, arguments);
  }
}
