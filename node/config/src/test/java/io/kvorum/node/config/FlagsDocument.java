package io.kvorum.node.config;

/// The page `docs/run/flags.md`, generated from the flag table so that it matches the program.
final class FlagsDocument {

  private FlagsDocument() {}

  static String text() {
    var text =
        new StringBuilder(
            """
            # Flags of a member

            Generated from the table of flags; a test compares it. `works` does what it says, `no effect` is
            logged with the reason, and `rejected` stops the start. The last two apply to a flag that is set to
            anything but its default. Every setting is also an environment variable (`ETCD_` + upper case,
            underscores) and a key of the YAML file; see [node/README.md](../../node/README.md).
            """);
    for (FlagGroup group : FlagGroup.values()) {
      text.append("\n## ").append(group.title()).append("\n\n");
      text.append("| flag | default | support | meaning |\n|---|---|---|---|\n");
      HelpText.current(group).forEach(flag -> appendRow(text, flag));
    }
    text.append("\n## Old names\n\n| flag | support | meaning |\n|---|---|---|\n");
    for (Flag<?> flag : LegacyFlags.ALL) {
      text.append("| `--%s` | %s | %s |\n".formatted(flag.name(), support(flag), flag.help()));
    }
    text.append("\n## Exit codes\n\n| code | meaning |\n|---|---|\n");
    for (ExitCode code : ExitCode.values()) {
      text.append("| %d | %s |\n".formatted(code.code(), code.meaning()));
    }
    return text.toString();
  }

  static void appendRow(StringBuilder text, Flag<?> flag) {
    String defaultText = flag.defaultText().isEmpty() ? "" : "`" + flag.defaultText() + "`";
    text.append(
        "| `--%s` | %s | %s | %s |\n"
            .formatted(flag.name(), defaultText, support(flag), flag.help().replace("|", "\\|")));
  }

  private static String support(Flag<?> flag) {
    return switch (flag.support()) {
      case FlagSupport.Works() -> "works";
      case FlagSupport.NoEffect(_) -> "no effect";
      case FlagSupport.Rejected(_) -> "rejected";
      case FlagSupport.Renamed(_), FlagSupport.Gate(_) -> "old name";
    };
  }
}
