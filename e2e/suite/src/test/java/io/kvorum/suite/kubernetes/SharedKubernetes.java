package io.kvorum.suite.kubernetes;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;

/// One [LocalKubernetes] for all tests that leave it as they found it. It starts when the first one
/// asks for it, and ends with the run.
final class SharedKubernetes extends TypeBasedParameterResolver<LocalKubernetes>
    implements BeforeAllCallback {

  /// The lock that a test holds alone if it drains nodes, and with others if it runs Pods on them.
  static final String NODES = "nodes";

  /// Here a missing program leaves the class out; where parameters are resolved it would fail it.
  @Override
  public void beforeAll(ExtensionContext context) {
    Program.needs("kubectl");
  }

  @Override
  public LocalKubernetes resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return context
        .getRoot()
        .getStore(ExtensionContext.Namespace.GLOBAL)
        .computeIfAbsent(LocalKubernetes.class, _ -> start(), LocalKubernetes.class);
  }

  private static LocalKubernetes start() {
    try {
      return new LocalKubernetes(Files.createTempDirectory("kvorum-kubernetes"), false);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot make a folder for Kubernetes", e);
    }
  }
}
