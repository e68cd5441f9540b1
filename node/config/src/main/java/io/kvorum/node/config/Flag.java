package io.kvorum.node.config;

import java.util.Locale;

/// One row of the flag table: its name, its type, and how it is supported.
///
/// `defaultText` is shown in `--help` and parsed like a given value.
public record Flag<T>(
    String name,
    FlagGroup group,
    ValueType<T> type,
    String defaultText,
    String help,
    FlagSupport support) {

  /// The environment variable of this flag.
  public String environmentName() {
    return ENVIRONMENT_PREFIX + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  static final String ENVIRONMENT_PREFIX = "ETCD_";

  boolean isSwitch() {
    return type.equals(ValueType.SWITCH);
  }

  T parse(String text) {
    return type.parse(text);
  }

  T defaultValue() {
    return type.parse(defaultText);
  }

  static <T> Flag<T> works(
      String name, FlagGroup group, ValueType<T> type, String defaultText, String help) {
    return new Flag<>(name, group, type, defaultText, help, new FlagSupport.Works());
  }

  static <T> Flag<T> noEffect(
      String name, FlagGroup group, ValueType<T> type, String defaultText, String why) {
    return new Flag<>(
        name, group, type, defaultText, "No effect: " + why + ".", new FlagSupport.NoEffect(why));
  }

  static <T> Flag<T> rejected(
      String name, FlagGroup group, ValueType<T> type, String defaultText, String why) {
    return new Flag<>(
        name,
        group,
        type,
        defaultText,
        "Not supported: " + why + ".",
        new FlagSupport.Rejected(why));
  }
}
