package io.kvorum.suite.turns;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/// Lets the suites' JVMs take turns, although Maven starts them side by side. Each suite fills the
/// machine, and a class with `@Isolated` needs it alone. JUnit finds this listener by itself.
public final class OneSuiteAtATime implements TestExecutionListener {
  /// Unit tests and smoke tests are light, so they wait for nothing.
  private static final Set<TestTag> HEAVY =
      Set.of(
          TestTag.create("store"),
          TestTag.create("tools"),
          TestTag.create("kubernetes"),
          TestTag.create("packaging"));

  private @Nullable FileChannel turn;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (plan.countTestIdentifiers(test -> test.getTags().stream().anyMatch(HEAVY::contains)) == 0) {
      return;
    }
    Path file = ProjectRoot.find().resolve("target/suite.lock");
    try {
      turn = FileChannel.open(file, CREATE, WRITE);
      var _ = turn.lock();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot lock " + file, e);
    }
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    try {
      if (turn != null) {
        turn.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unlock target/suite.lock", e);
    }
  }
}
