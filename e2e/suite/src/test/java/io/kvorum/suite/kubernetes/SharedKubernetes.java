package io.kvorum.suite.kubernetes;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/// One [Kubernetes] that is shared by all tests that leave it unchanged. It starts on first use and
/// stops at the end of the run.
final class SharedKubernetes implements BeforeAllCallback, ParameterResolver {

  /// The lock that a test holds alone if it drains nodes, and with others if it runs Pods on them.
  static final String NODES = "nodes";

  /// Here a missing program leaves the class out; where parameters are resolved it would fail it.
  @Override
  public void beforeAll(ExtensionContext context) {
    Program.needs("kubectl");
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return Kubernetes.class.isAssignableFrom(parameter.getParameter().getType());
  }

  @Override
  public Kubernetes resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return context
        .getRoot()
        .getStore(ExtensionContext.Namespace.GLOBAL)
        .computeIfAbsent(Kubernetes.class, _ -> start(), Kubernetes.class);
  }

  private static Kubernetes start() {
    try {
      return Kubernetes.open(Files.createTempDirectory("kvorum-kubernetes"));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot make a folder for Kubernetes", e);
    }
  }
}
