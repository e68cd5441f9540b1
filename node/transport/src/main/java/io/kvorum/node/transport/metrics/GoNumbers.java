package io.kvorum.node.transport.metrics;

import java.math.BigDecimal;

/// Rewrites the numbers of a metrics page in Go's format. Scripts compare them as text, and a
/// bucket's bound is part of its series name.
///
/// ```
/// bucket{le="1.0E-4"} 4.294967296E9  ->  bucket{le="0.0001"} 4.294967296e+09
/// ```
final class GoNumbers {

  private static final String BOUND = "le=\"";
  private static final String END_OF_LABELS = "\"} ";

  /// Numbers with an exponent in this range are written without one.
  private static final int MIN_PLAIN_EXPONENT = -4;

  private static final int MAX_PLAIN_EXPONENT = 5;

  private GoNumbers() {}

  static String inSamples(String page) {
    var text = new StringBuilder(page.length());
    page.lines()
        .forEach(line -> {
          if (line.startsWith("#")) {
            text.append(line);
          } else {
            appendSample(text, line);
          }
          text.append('\n');
        });
    return text.toString();
  }

  private static void appendSample(StringBuilder text, String line) {
    int value = line.lastIndexOf(' ') + 1;
    // A bound is the last label, and a quote within a label's value has a backslash before it.
    int end = value - END_OF_LABELS.length();
    int bound = line.lastIndexOf('"', end - 1) + 1 - BOUND.length();
    int from = 0;
    if (line.startsWith(END_OF_LABELS, end)
        && line.startsWith(BOUND, bound)
        && "{,".indexOf(line.charAt(bound - 1)) >= 0) {
      from = end;
      text.append(line, 0, bound + BOUND.length())
          .append(number(line.substring(bound + BOUND.length(), from)));
    }
    text.append(line, from, value).append(number(line.substring(value)));
  }

  /// Converts a number from Java's format to Go's.
  private static String number(String java) {
    if (java.endsWith("Inf") || java.equals("NaN")) {
      return java;
    }
    BigDecimal exact = new BigDecimal(java).stripTrailingZeros();
    int exponent = exact.precision() - exact.scale() - 1;
    if (exact.signum() == 0 || (exponent >= MIN_PLAIN_EXPONENT && exponent <= MAX_PLAIN_EXPONENT)) {
      return exact.toPlainString();
    }
    String mantissa = exact.scaleByPowerOfTen(-exponent).toPlainString();
    return mantissa
        + (exponent < 0 ? "e-" : "e+")
        + (Math.abs(exponent) < 10 ? "0" : "")
        + Math.abs(exponent);
  }
}
