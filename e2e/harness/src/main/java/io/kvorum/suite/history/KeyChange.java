package io.kvorum.suite.history;

import org.jspecify.annotations.Nullable;

/// One event in the store's log of changes: at `revision`, `key` was set to `value`, or deleted if
/// that is null.
///
/// @param lease the lease that the key is attached to, or 0 for none
record KeyChange(long revision, String key, @Nullable String value, long lease) {

  KeyChange(long revision, String key, @Nullable String value) {
    this(revision, key, value, 0);
  }

  boolean deletes() {
    return value == null;
  }
}
