package io.kvorum.node.config;

import io.kvorum.node.net.text.CsvList;
import io.kvorum.node.net.time.GoDuration;
import java.math.BigInteger;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses a flag's text into its value.
@FunctionalInterface
interface ValueType<T> {

  /// Parses a text.
  ///
  /// @throws IllegalArgumentException whose message says what is wrong or what is expected
  T parse(String text);

  /// Any text.
  ValueType<String> TEXT = text -> text;

  /// A boolean, in Go's syntax.
  ValueType<Boolean> SWITCH =
      text ->
          switch (text) {
            case "1", "t", "T", "true", "TRUE", "True" -> true;
            case "0", "f", "F", "false", "FALSE", "False" -> false;
            case String _ -> throw new IllegalArgumentException("expected true or false");
          };

  /// A comma-separated list of texts; empty means none.
  ValueType<List<String>> LIST =
      text ->
          text.isBlank()
              ? List.of()
              : Arrays.stream(text.split(",", -1)).map(String::strip).toList();

  /// A list of etcd's proxies, whose items may be in quotes.
  ValueType<List<String>> CSV = CsvList::parse;

  /// One or more URLs for members.
  ValueType<List<Url>> PEER_URLS = Url::parseList;

  /// One or more URLs for clients.
  ValueType<List<Url>> CLIENT_URLS = Url::parseClientList;

  /// URLs for clients, or none.
  ValueType<List<Url>> OPTIONAL_URLS =
      text -> text.isBlank() ? List.of() : Url.parseClientList(text);

  /// An http or https URL, or empty for none.
  ValueType<Optional<URI>> OPTIONAL_HTTP_URL =
      text -> text.isBlank() ? Optional.empty() : Optional.of(httpUrl(text));

  private static URI httpUrl(String text) {
    try {
      var url = new URI(text);
      if (("http".equals(url.getScheme()) || "https".equals(url.getScheme()))
          && url.getRawAuthority() != null) {
        return url;
      }
    } catch (URISyntaxException _) {
      // Reported below.
    }
    throw new IllegalArgumentException("expected a URL as in http://host:port/path");
  }

  /// A cluster id as `member list` and the logs print it, or empty for none.
  ValueType<Long> OPTIONAL_ID =
      text -> {
        try {
          return text.isEmpty() ? 0L : Long.parseUnsignedLong(text, 16);
        } catch (NumberFormatException _) {
          throw new IllegalArgumentException("expected up to 16 hexadecimal digits");
        }
      };

  /// A whole number. A value above the range is replaced by `max`. A value below it is replaced by
  /// 0 if that is the minimum, and otherwise by the default.
  static ValueType<Long> whole(long min, long max) {
    String expected =
        "expected a whole number"
            + (max == Long.MAX_VALUE
                ? min == Long.MIN_VALUE ? "" : " of at least " + min
                : " from " + min + " to " + max);
    return text -> {
      BigInteger value = goInteger(text).orElseThrow(() -> new IllegalArgumentException(expected));
      if (value.compareTo(BigInteger.valueOf(max)) > 0) {
        throw new UnusableValueException(expected, Long.toString(max));
      }
      if (value.compareTo(BigInteger.valueOf(min)) < 0) {
        throw new UnusableValueException(expected, min == 0 ? "0" : "");
      }
      return value.longValueExact();
    };
  }

  /// Go's flags take integer literals: `0x1F`, `0b11`, octal `017` or `0o17`, and `1_000`.
  private static Optional<BigInteger> goInteger(String text) {
    Matcher literal =
        Pattern.compile("([+-]?)(0[xob]?_?)?(\\p{XDigit}++(?:_\\p{XDigit}++)*+)")
            .matcher(text.toLowerCase(Locale.ROOT));
    if (!literal.matches()) {
      return Optional.empty();
    }
    int radix =
        switch (Objects.requireNonNullElse(literal.group(2), "").replace("_", "")) {
          case "" -> 10;
          case "0x" -> 16;
          case "0b" -> 2;
          case String _ -> 8;
        };
    try {
      return Optional.of(
          new BigInteger(literal.group(1) + literal.group(3).replace("_", ""), radix));
    } catch (NumberFormatException _) {
      return Optional.empty();
    }
  }

  /// A duration. A value below `min` is replaced by 0 if that is the minimum, and otherwise by the
  /// default.
  static ValueType<Duration> duration(Duration min) {
    String expected =
        "expected a duration such as 500ms, 5s or 1h30m"
            + (min.isZero()
                ? ""
                : min.toSeconds() > 0
                    ? ", at least " + min.toSeconds() + "s"
                    : ", at least " + min.toMillis() + "ms");
    return text -> {
      Duration value;
      try {
        value = GoDuration.parse(text);
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(expected, e);
      }
      if (value.compareTo(min) < 0) {
        throw new UnusableValueException(expected, min.isZero() ? "0" : "");
      }
      return value;
    };
  }

  /// A duration above 0. Any other is replaced by the default.
  static ValueType<Duration> positiveDuration() {
    return text -> {
      Duration value = duration(Duration.ZERO).parse(text.replaceFirst("^-(?=[\\d.])", ""));
      if (text.startsWith("-") || value.isZero()) {
        throw new UnusableValueException("expected a duration above 0");
      }
      return value;
    };
  }

  /// A value for which the default is a safe replacement. A text that starts with a dash stays an
  /// error: it is probably the next flag, behind a missing value.
  static <T> ValueType<T> orDefault(ValueType<T> type) {
    return text -> {
      try {
        return type.parse(text);
      } catch (IllegalArgumentException e) {
        if (text.matches("--?[a-z].*")) {
          throw e;
        }
        throw new UnusableValueException(String.valueOf(e.getMessage()));
      }
    };
  }

  static ValueType<String> choice(String... allowed) {
    return text -> {
      for (String one : allowed) {
        if (one.equals(text)) {
          return text;
        }
      }
      throw new IllegalArgumentException("expected " + orJoin(List.of(allowed)));
    };
  }

  private static String orJoin(List<String> words) {
    List<String> quoted = words.stream().map(word -> word.isEmpty() ? "nothing" : word).toList();
    int last = quoted.size() - 1;
    return last == 0
        ? quoted.getFirst()
        : String.join(", ", quoted.subList(0, last)) + " or " + quoted.getLast();
  }
}
