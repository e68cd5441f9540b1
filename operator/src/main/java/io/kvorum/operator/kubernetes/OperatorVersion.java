package io.kvorum.operator.kubernetes;

import java.util.Objects;

/// The version of the operator and the kubectl plugin.
public final class OperatorVersion {

  private OperatorVersion() {}

  /// The version in the jar's manifest, or `unpackaged` when running from class files.
  public static String get() {
    return Objects.requireNonNullElse(
        OperatorVersion.class.getPackage().getImplementationVersion(), "unpackaged");
  }
}
