package io.kvorum.testkit;

import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/// Chooses how many CPUs the programs of a test with the tag `store` believe that they have.
///
/// With fewer than four, Raft and the clients share a thread. Both layouts ship, so both are tested
/// on every machine. The hash of a class's name puts it into one of two halves. In the gate, one
/// half has [#MANY] and the other [#FEW]. A soak swaps them.
///
/// JUnit finds this extension by itself, so no test names it.
public final class Processors implements BeforeAllCallback, TestInstancePreConstructCallback {
  private static final int FEW = 2;
  private static final int MANY = 8;

  /// Classes run side by side, and a test may start programs from threads of its own.
  private static final InheritableThreadLocal<String> javaOption =
      new InheritableThreadLocal<>() {
        @Override
        protected String initialValue() {
          return "";
        }
      };

  /// The JVM's option for the programs of the current test. It is empty for other tags.
  static String javaOption() {
    return javaOption.get();
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    choose(context);
  }

  @Override
  public void preConstructTestInstance(TestInstanceFactoryContext test, ExtensionContext context) {
    choose(context);
  }

  private static void choose(ExtensionContext context) {
    boolean isEven = context.getRequiredTestClass().getSimpleName().hashCode() % 2 == 0;
    int count = isEven ? Effort.choose(MANY, FEW) : Effort.choose(FEW, MANY);
    javaOption.set(context.getTags().contains("store") ? "-XX:ActiveProcessorCount=" + count : "");
  }
}
