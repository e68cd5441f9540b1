package io.kvorum.crds;

/// How a backup is made.
public enum BackupType implements ApiName {
  FULL,
  DELTA,
  VERIFIED
}
