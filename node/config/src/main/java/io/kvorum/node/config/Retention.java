package io.kvorum.node.config;

import java.time.Duration;

/// How much history stays readable. The leader compacts older revisions automatically.
public sealed interface Retention {

  /// Only clients compact.
  record Everything() implements Retention {}

  /// Keeps the latest `count` revisions.
  record Revisions(long count) implements Retention {}

  /// Keeps the revisions that were current within the last `period`.
  record Period(Duration period) implements Retention {}

  /// Keeps all history until space is short, and always that of the last `window`.
  record Pressure(Duration window) implements Retention {}
}
