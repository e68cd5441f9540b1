package io.kvorum.node.cli.flags;

import java.util.Locale;

/// The definition of a flag: name, optional shorthand letter, type, default and help text.
public record FlagSpec(String name, char letter, Kind kind, String fallback, String help) {

  /// The `letter` of a flag that has no shorthand.
  public static final char NO_LETTER = 0;

  /// The type of a flag. Every type except `SWITCH` takes a value.
  public enum Kind {
    SWITCH(""),
    NUMBER("n"),
    TEXT("text"),
    LIST("a,b,..."),
    DURATION("time");

    private final String placeholder;

    Kind(String placeholder) {
      this.placeholder = placeholder;
    }
  }

  public static FlagSpec toggle(String name, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.SWITCH, "false", help);
  }

  /// A switch that is on unless it is set to false.
  public static FlagSpec toggleOn(String name, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.SWITCH, "true", help);
  }

  public static FlagSpec list(String name, String fallback, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.LIST, fallback, help);
  }

  public static FlagSpec number(String name, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.NUMBER, "0", help);
  }

  public static FlagSpec number(String name, long fallback, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.NUMBER, Long.toString(fallback), help);
  }

  public static FlagSpec text(String name, String fallback, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.TEXT, fallback, help);
  }

  public static FlagSpec duration(String name, String fallback, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.DURATION, fallback, help);
  }

  public FlagSpec withLetter(char letter) {
    return new FlagSpec(name, letter, kind, fallback, help);
  }

  /// The environment variable that can set this flag.
  public String variable() {
    return "ETCDCTL_" + name.replace('-', '_').toUpperCase(Locale.ROOT);
  }

  /// The flag as the help shows it: `-w, --write-out text`.
  public String synopsis() {
    String shortForm = letter == NO_LETTER ? "    " : "-" + letter + ", ";
    return shortForm + "--" + name + (kind.placeholder.isEmpty() ? "" : " " + kind.placeholder);
  }
}
