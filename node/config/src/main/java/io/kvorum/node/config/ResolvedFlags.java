package io.kvorum.node.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The effective flag values, and notices about those that were overridden or ignored.
///
/// A flag overrides its environment variable. A configuration file overrides both, and a notice
/// lists what was ignored.
final class ResolvedFlags {

  private static final String VERSION_VARIABLE = "ETCD_VERSION";
  private static final String ARCHITECTURE_VARIABLE = "ETCD_UNSUPPORTED_ARCH";

  private final Map<String, FlagValue> given = new LinkedHashMap<>();
  private final List<ConfigNotice> notices = new ArrayList<>();
  private final Map<String, Boolean> gates = new LinkedHashMap<>();

  private final Function<String, Flag<?>> table;

  private ResolvedFlags(Function<String, Flag<?>> table) {
    this.table = table;
  }

  /// Resolves the flags of a program that reads only its command line.
  ///
  /// @param table the program's flags
  static ResolvedFlags gather(Map<String, FlagValue> commandLine, Function<String, Flag<?>> table) {
    var settings = new ResolvedFlags(table);
    settings.given.putAll(commandLine);
    settings.checkFlagSupport();
    return settings;
  }

  static ResolvedFlags gather(Map<String, FlagValue> commandLine, Map<String, String> environment) {
    var settings = new ResolvedFlags(FlagTable::named);
    Map<String, FlagValue> variables = settings.variables(environment);
    String fileFlag = MemberFlags.CONFIG_FILE.name();
    FlagValue file = commandLine.getOrDefault(fileFlag, variables.get(fileFlag));
    if (file != null && !file.text().isEmpty()) {
      settings.reportIgnored(file, commandLine, variables);
      var doubts = new ArrayList<String>();
      settings.given.putAll(ConfigFile.read(file.text(), settings.notices::add, doubts::add));
      if (!doubts.isEmpty() && AccessFlags.hasTls(settings)) {
        throw StartFailure.configuration(doubts.getFirst());
      }
      doubts.forEach(settings::warn);
    } else {
      settings.reportShadowed(commandLine, variables);
      settings.given.putAll(variables);
      settings.given.putAll(commandLine);
      settings.requireNoOpenPort(environment);
    }
    settings.moveOldNames();
    settings.replaceUnusableValues();
    settings.checkFlagSupport();
    settings.checkFeatureGates();
    return settings;
  }

  /// Whether a feature gate is on. Its own setting wins over that of its stage, then the default.
  boolean isOn(FeatureGates.Gate gate) {
    String stage = gate.stage().equals("ALPHA") ? "AllAlpha" : "AllBeta";
    return gates.getOrDefault(gate.name(), gates.getOrDefault(stage, gate.on()));
  }

  /// The value of a flag: what was given, or its default.
  <T> T value(Flag<T> flag) {
    FlagValue text = given.get(flag.name());
    return text == null ? flag.defaultValue() : parse(flag, text);
  }

  boolean isSet(Flag<?> flag) {
    return given.containsKey(flag.name());
  }

  /// Whether the configuration file is the source of the flag's value.
  boolean isInFile(Flag<?> flag) {
    FlagValue text = given.get(flag.name());
    return text != null && text.source() instanceof FlagValue.Source.File;
  }

  void warn(String text) {
    notices.add(ConfigNotice.warning(text));
  }

  /// Names the flag for a message, in the form that the user set it.
  String subject(Flag<?> flag) {
    FlagValue text = given.get(flag.name());
    return text == null ? "--" + flag.name() : text.subject(flag);
  }

  List<ConfigNotice> notices() {
    return notices;
  }

  private Map<String, FlagValue> variables(Map<String, String> environment) {
    var variables = new LinkedHashMap<String, FlagValue>();
    for (Flag<?> flag : FlagTable.all()) {
      String text = environment.get(flag.environmentName());
      if (text != null && !text.isEmpty() && !flag.environmentName().equals(VERSION_VARIABLE)) {
        variables.put(flag.name(), new FlagValue(text, new FlagValue.Source.Environment()));
      }
    }
    unknownNames(environment).forEach(this::ignoreVariable);
    return variables;
  }

  private static List<String> unknownNames(Map<String, String> environment) {
    return environment.keySet().stream()
        .filter(name -> name.startsWith(Flag.ENVIRONMENT_PREFIX))
        .filter(name -> !name.equals(VERSION_VARIABLE) && !name.equals(ARCHITECTURE_VARIABLE))
        .filter(name -> FlagTable.all().stream().noneMatch(f -> f.environmentName().equals(name)))
        .sorted()
        .toList();
  }

  private static String asFlag(String variable) {
    return variable
        .substring(Flag.ENVIRONMENT_PREFIX.length())
        .toLowerCase(Locale.ROOT)
        .replace('_', '-');
  }

  private void requireNoOpenPort(Map<String, String> environment) {
    for (String name : unknownNames(environment)) {
      Optional<Flag<?>> meant = AccessFlags.missed(asFlag(name), this);
      if (meant.isPresent() && AccessFlags.asks(environment.getOrDefault(name, ""))) {
        throw StartFailure.configuration(
            "unrecognized environment variable %s would leave a port open: rename it to %s, or unset it"
                .formatted(name, meant.get().environmentName()));
      }
    }
  }

  private void ignoreVariable(String name) {
    var misspelling =
        SpellingSuggestions.of(
            asFlag(name),
            FlagTable.all().stream().collect(Collectors.toMap(Flag::name, Flag::name)));
    String what = "unrecognized environment variable " + name + misspelling.suggestion();
    notices.add(ConfigNotice.warning(what));
  }

  private void reportIgnored(
      FlagValue file, Map<String, FlagValue> commandLine, Map<String, FlagValue> variables) {
    var ignored = new ArrayList<String>();
    commandLine.forEach((name, text) -> addIgnored(ignored, name, text));
    variables.forEach((name, text) -> addIgnored(ignored, name, text));
    if (!ignored.isEmpty()) {
      notices.add(
          ConfigNotice.warning(
              "the configuration file "
                  + file.text()
                  + " is used, so these flags and variables are ignored: "
                  + String.join(", ", ignored)));
    }
  }

  private static void addIgnored(List<String> ignored, String name, FlagValue text) {
    if (!name.equals(MemberFlags.CONFIG_FILE.name())) {
      ignored.add(text.subject(FlagTable.named(name)));
    }
  }

  private void reportShadowed(
      Map<String, FlagValue> commandLine, Map<String, FlagValue> variables) {
    for (String name : variables.keySet()) {
      if (commandLine.containsKey(name)) {
        notices.add(
            ConfigNotice.information(
                "--"
                    + name
                    + " overrides the environment variable "
                    + FlagTable.named(name).environmentName()));
      }
    }
  }

  private void moveOldNames() {
    for (var entry : List.copyOf(given.entrySet())) {
      String name = entry.getKey();
      FlagValue text = entry.getValue();
      Flag<?> flag = FlagTable.named(name);
      if (flag.support() instanceof FlagSupport.Renamed(String to)) {
        if (given.containsKey(to)) {
          throw StartFailure.configuration(
              "--" + name + " is the old name of --" + to + ": set only --" + to);
        }
        given.put(to, text);
        given.remove(name);
        notices.add(
            ConfigNotice.warning(text.subject(flag) + " is deprecated, use --" + to + " instead"));
      }
    }
  }

  /// etcd starts with numbers of any size, and with many empty or unknown words. Kvorum's own flags
  /// have no such history, and protect data.
  private void replaceUnusableValues() {
    for (var entry : List.copyOf(given.entrySet())) {
      Flag<?> flag = FlagTable.named(entry.getKey());
      if (flag.group() != FlagGroup.KVORUM) {
        replaceIfUnusable(flag, entry.getValue());
      }
    }
  }

  private void replaceIfUnusable(Flag<?> flag, FlagValue value) {
    try {
      var _ = flag.parse(value.text());
    } catch (UnusableValueException e) {
      replace(flag, value, e.nearest().orElse(flag.defaultText()), e);
    } catch (IllegalArgumentException e) {
      // A variable such as ETCD_SNAPSHOT may be meant for another program. On the command line,
      // the value may be the next flag.
      if (flag.support() instanceof FlagSupport.NoEffect
          && (flag.isSwitch() || !(value.source() instanceof FlagValue.Source.CommandLine))) {
        replace(flag, value, flag.defaultText(), e);
      }
    }
  }

  private void replace(Flag<?> flag, FlagValue value, String text, IllegalArgumentException why) {
    given.put(flag.name(), new FlagValue(text, value.source()));
    notices.add(
        ConfigNotice.warning(
            "%s; using \"%s\"".formatted(invalid(flag, value, why).getMessage(), text)));
  }

  private void checkFlagSupport() {
    given.forEach((name, text) -> validate(table.apply(name), text));
  }

  private <T> void validate(Flag<T> flag, FlagValue text) {
    T value = parse(flag, text);
    switch (flag.support()) {
      case FlagSupport.Works(), FlagSupport.Renamed(_) -> {}
      case FlagSupport.NoEffect(String why) -> {
        if (!value.equals(flag.defaultValue())) {
          notices.add(ConfigNotice.warning(text.subject(flag) + " has no effect: " + why));
        }
      }
      case FlagSupport.Rejected(String why) -> {
        if (!value.equals(flag.defaultValue())) {
          throw StartFailure.configuration(
              text.subject(flag) + "=" + text.text() + " is not supported: " + why);
        }
      }
      case FlagSupport.Gate(String gate) -> {
        gates.put(gate, (Boolean) value);
        notices.add(
            ConfigNotice.warning(
                text.subject(flag)
                    + " is deprecated, use --feature-gates="
                    + gate
                    + "="
                    + value
                    + " instead"));
      }
    }
  }

  private void checkFeatureGates() {
    FlagValue text = given.get(MemberFlags.FEATURE_GATES.name());
    if (text != null) {
      try {
        FeatureGates.parse(text.text())
            .forEach((gate, value) -> {
              if (gates.put(gate, value) != null) {
                throw new IllegalArgumentException(
                    gate + " is also set by its old experimental flag");
              }
            });
      } catch (IllegalArgumentException e) {
        throw invalid(MemberFlags.FEATURE_GATES, text, e);
      }
    }
    FeatureGates.rejections(gates).forEach(line -> notices.add(ConfigNotice.warning(line)));
  }

  static <T> T parse(Flag<T> flag, FlagValue text) {
    try {
      return flag.parse(text.text());
    } catch (IllegalArgumentException e) {
      throw invalid(flag, text, e);
    }
  }

  private static StartFailure invalid(Flag<?> flag, FlagValue text, IllegalArgumentException e) {
    return StartFailure.configuration(
        "invalid value \"" + text.text() + "\" for " + text.subject(flag) + ": " + e.getMessage());
  }
}
