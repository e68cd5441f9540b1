package io.kvorum.node.cli.flags;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.net.text.CsvList;
import io.kvorum.node.net.time.GoDuration;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/// The values of a command's flags. A value is validated when it is set.
///
/// Values are raw text: one character (0 to 255) per byte of the argument.
public final class FlagValues {

  private static final Set<String> TRUE = Set.of("1", "t", "T", "true", "TRUE", "True");
  private static final Set<String> FALSE = Set.of("0", "f", "F", "false", "FALSE", "False");

  private final Map<String, FlagSpec> known = new HashMap<>();
  private final Map<String, String> set = new HashMap<>();

  public FlagValues(List<FlagSpec> flags) {
    flags.forEach(flag -> known.put(flag.name(), flag));
  }

  /// Sets a flag. A repeated list flag appends.
  public void set(FlagSpec flag, String raw, String shownAs) throws ClientFailure {
    check(flag, raw, shownAs);
    if (flag.kind() == FlagSpec.Kind.LIST && set.containsKey(flag.name())) {
      set.merge(flag.name(), raw, (before, more) -> before + "," + more);
    } else {
      set.put(flag.name(), raw);
    }
  }

  private static void check(FlagSpec flag, String raw, String shownAs) throws ClientFailure {
    Function<String, ClientFailure> expected =
        what ->
            ClientFailure.error(
                "invalid argument %s for %s: expected %s"
                    .formatted(GoText.quote(bytes(raw)), shownAs, what));
    switch (flag.kind()) {
      case SWITCH -> {
        if (!TRUE.contains(raw) && !FALSE.contains(raw)) {
          throw expected.apply("true or false");
        }
      }
      case NUMBER -> GoText.integer(raw, 10, _ -> expected.apply("a whole number"));
      case DURATION -> {
        try {
          GoDuration.parseSaturating(bytes(raw).toStringUtf8());
        } catch (IllegalArgumentException _) {
          throw expected.apply("a duration such as 5s, 300ms or 1m30s");
        }
      }
      case LIST -> {
        try {
          var _ = CsvList.parse(raw);
        } catch (IllegalArgumentException e) {
          throw ClientFailure.error(
              "invalid argument %s for %s: %s"
                  .formatted(GoText.quote(bytes(raw)), shownAs, e.getMessage()));
        }
      }
      case TEXT -> {}
    }
  }

  public boolean isSet(String name) {
    return set.containsKey(name);
  }

  /// The value as it was given.
  public String raw(String name) {
    FlagSpec flag = known.get(name);
    if (flag == null) {
      throw new IllegalStateException("no such flag: " + name);
    }
    return set.getOrDefault(name, flag.fallback());
  }

  public boolean on(String name) {
    return TRUE.contains(raw(name));
  }

  public long number(String name) {
    return Long.parseLong(raw(name));
  }

  /// A positive number that fits an int.
  public int positive(String name) throws ClientFailure {
    long number = number(name);
    if (number < 1 || number > Integer.MAX_VALUE) {
      throw ClientFailure.badArguments("--" + name + " must be a positive number, not " + number);
    }
    return (int) number;
  }

  public String text(String name) {
    return bytes(raw(name)).toStringUtf8();
  }

  public Duration duration(String name) {
    return GoDuration.parseSaturating(text(name));
  }

  /// The items of a list flag.
  public List<String> list(String name) {
    return CsvList.parse(text(name));
  }

  /// Converts raw text back to bytes.
  public static ByteString bytes(String raw) {
    return ByteString.copyFrom(raw, StandardCharsets.ISO_8859_1);
  }
}
