package io.kvorum.suite.kubernetes;

import io.kvorum.suite.charts.KubernetesTools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Locale;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/// Gives each test class its own namespace in a [Kubernetes]. Classes share one, which starts on
/// first use and stops at the end of the run. A [Disruptive] class has its own, which stops with
/// the class, because an idle control plane takes a fifth of a core.
final class SharedKubernetes implements BeforeAllCallback, ParameterResolver {

  private static final ExtensionContext.Namespace STORE =
      ExtensionContext.Namespace.create(SharedKubernetes.class);

  /// Here a missing program leaves the class out; where parameters are resolved it would fail it.
  @Override
  public void beforeAll(ExtensionContext context) {
    KubernetesTools.directory();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return Kubernetes.class.isAssignableFrom(parameter.getParameter().getType());
  }

  @Override
  public Kubernetes resolveParameter(ParameterContext parameter, ExtensionContext context) {
    ExtensionContext ofClass =
        context.getTestMethod().isPresent() ? outermostClass(context) : context;
    // A store closes its values in reverse order, so the namespace must come second.
    Supplier<Kubernetes> open = opener(ofClass);
    return ofClass
        .getStore(STORE)
        .computeIfAbsent(Kubernetes.class, _ -> open.get(), Kubernetes.class);
  }

  private static ExtensionContext outermostClass(ExtensionContext context) {
    ExtensionContext parent = context.getParent().orElseThrow();
    return parent.getTestClass().isPresent() ? outermostClass(parent) : context;
  }

  private static Supplier<Kubernetes> opener(ExtensionContext context) {
    if (Boolean.getBoolean("suite.kubernetes")) {
      return () -> new RealKubernetes().withOperator();
    }
    Class<?> test = context.getRequiredTestClass();
    boolean isDisruptive = test.isAnnotationPresent(Disruptive.class);
    String kind = isDisruptive ? "disruptive" : "calm";
    LocalKubernetes whole =
        (isDisruptive ? context : context.getRoot())
            .getStore(STORE)
            .computeIfAbsent(kind, _ -> start(kind), LocalKubernetes.class);
    return () ->
        whole.withNamespace(test.getSimpleName().replaceFirst("IT$", "").toLowerCase(Locale.ROOT));
  }

  private static LocalKubernetes start(String kind) {
    try {
      return LocalKubernetes.start(Files.createTempDirectory("kvorum-" + kind), "--no-sample");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot make a directory for Kubernetes", e);
    }
  }
}
