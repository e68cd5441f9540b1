package io.kvorum.node.ctl.flags;

/// One option of a command: its long name, an optional letter, what it takes and what it means.
public record FlagSpec(String name, char letter, Kind kind, String fallback, String help) {

  /// Stands for "no letter".
  public static final char NO_LETTER = 0;

  /// What a flag takes. A switch needs no value; every other kind takes the next word.
  public enum Kind {
    SWITCH(""),
    NUMBER("n"),
    TEXT("text"),
    LIST("a,b,..."),
    DURATION("5s");

    private final String placeholder;

    Kind(String placeholder) {
      this.placeholder = placeholder;
    }
  }

  public static FlagSpec toggle(String name, String help) {
    return new FlagSpec(name, NO_LETTER, Kind.SWITCH, "false", help);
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

  /// As it stands in a help text: `-w, --write-out text`.
  public String synopsis() {
    String shortForm = letter == NO_LETTER ? "    " : "-" + letter + ", ";
    return shortForm + "--" + name + (kind.placeholder.isEmpty() ? "" : " " + kind.placeholder);
  }
}
