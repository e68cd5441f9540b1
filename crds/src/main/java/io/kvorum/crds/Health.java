package io.kvorum.crds;

/// A cluster's state in one word.
public enum Health implements ApiName {
  HEALTHY,
  PROGRESSING,
  DEGRADED,
  STALLED,
  UNAVAILABLE,
  UNKNOWN,
  HIBERNATED
}
