package io.kvorum.localkube.kubelet;

import java.math.BigDecimal;
import java.math.RoundingMode;

/// Kubernetes quantities, such as `10Gi` or `500M`, in the form that the API server returns.
final class Quantity {

  /// The decimal suffixes, from 10^-9 in steps of 10^3.
  private static final String DECIMAL = "num kMGTPE";

  private static final String BINARY = " KMGTPE";

  private Quantity() {}

  /// The number, rounded up.
  static long parse(String text) {
    return exact(text).setScale(0, RoundingMode.CEILING).longValue();
  }

  static long thousandths(String text) {
    return exact(text).movePointRight(3).longValue();
  }

  private static BigDecimal exact(String text) {
    String digits = text.replaceFirst("[a-zA-Z]+$", "");
    String suffix = text.substring(digits.length()) + " ";
    var number = new BigDecimal(digits);
    return suffix.contains("i")
        ? number.multiply(BigDecimal.TWO.pow(10 * BINARY.indexOf(suffix.charAt(0))))
        : number.scaleByPowerOfTen(3 * DECIMAL.indexOf(suffix.charAt(0)) - 9);
  }
}
