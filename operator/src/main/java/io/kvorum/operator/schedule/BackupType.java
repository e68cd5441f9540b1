package io.kvorum.operator.schedule;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a StoreBackup does.
public enum BackupType {
  FULL("Full"),
  DELTA("Delta"),
  VERIFY("Verify");

  private final String text;

  BackupType(String text) {
    this.text = text;
  }

  /// The type for a value of `spec.type`.
  public static BackupType of(@Nullable String text) {
    return Stream.of(values()).filter(each -> each.text.equals(text)).findFirst().orElse(FULL);
  }

  public String text() {
    return text;
  }
}
