package io.kvorum.crds;

/// How far a StoreOperation or a StoreBackup has come.
public enum RunPhase implements ApiName {
  PENDING,
  RUNNING,
  SUCCEEDED,
  FAILED;

  public boolean isFinal() {
    return this == SUCCEEDED || this == FAILED;
  }
}
