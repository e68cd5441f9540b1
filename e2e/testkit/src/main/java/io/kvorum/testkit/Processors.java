package io.kvorum.testkit;

import java.lang.reflect.AnnotatedElement;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/// Reads what the programs of the current test run on, from its [Cpus] and [SharedJvm].
///
/// A class with the tag `store` that names no CPUs has [#FEW] in the gate and [#MANY] in a soak.
/// Other classes have those of the machine.
///
/// JUnit finds this extension by itself, so no test names it.
public final class Processors
    implements BeforeAllCallback, TestInstancePreConstructCallback, BeforeEachCallback {
  private static final int FEW = 2;
  private static final int MANY = 8;

  private record Choice(OptionalInt cpus, boolean sharesJvm) {}

  /// Classes run side by side, and a test may start programs from threads of its own.
  private static final InheritableThreadLocal<Choice> current =
      new InheritableThreadLocal<>() {
        @Override
        protected Choice initialValue() {
          return new Choice(OptionalInt.empty(), false);
        }
      };

  /// The JVM's option for the programs of the current test. It is empty if they need none.
  static String javaOption() {
    return current.get().cpus().isPresent() ? "-XX:ActiveProcessorCount=" + cpus() : "";
  }

  static int cpus() {
    return current.get().cpus().orElse(Runtime.getRuntime().availableProcessors());
  }

  static boolean sharesJvm() {
    return current.get().sharesJvm() && Effort.wanted() == Effort.GATE;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    choose(context);
  }

  @Override
  public void preConstructTestInstance(TestInstanceFactoryContext test, ExtensionContext context) {
    choose(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    choose(context);
  }

  private static void choose(ExtensionContext context) {
    Class<?> test = context.getRequiredTestClass();
    boolean sharesJvm =
        context.getTestMethod().flatMap(Processors::sharing).or(() -> sharing(test)).orElse(false);
    current.set(new Choice(cpusOf(test, context.getTags().contains("store")), sharesJvm));
  }

  private static OptionalInt cpusOf(Class<?> test, boolean isOfStore) {
    Cpus named = test.getAnnotation(Cpus.class);
    if (named != null) {
      return OptionalInt.of(named.value());
    }
    return isOfStore ? OptionalInt.of(Effort.choose(FEW, MANY)) : OptionalInt.empty();
  }

  private static Optional<Boolean> sharing(AnnotatedElement test) {
    return Optional.ofNullable(test.getAnnotation(SharedJvm.class)).map(SharedJvm::value);
  }
}
