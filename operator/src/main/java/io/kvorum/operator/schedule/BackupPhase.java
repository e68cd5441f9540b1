package io.kvorum.operator.schedule;

import io.kvorum.crds.StoreBackupStatus;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// How far a StoreBackup has come.
public enum BackupPhase {
  PENDING("Pending"),
  RUNNING("Running"),
  SUCCEEDED("Succeeded"),
  FAILED("Failed");

  private final String text;

  BackupPhase(String text) {
    this.text = text;
  }

  public static BackupPhase of(@Nullable StoreBackupStatus status) {
    String phase = status == null ? null : status.phase();
    return Stream.of(values()).filter(each -> each.text.equals(phase)).findFirst().orElse(PENDING);
  }

  public String text() {
    return text;
  }

  public boolean isFinal() {
    return this == SUCCEEDED || this == FAILED;
  }
}
