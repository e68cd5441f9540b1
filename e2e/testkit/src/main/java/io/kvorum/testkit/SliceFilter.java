package io.kvorum.testkit;

import java.util.Set;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/// Keeps the tests of the [Slices] that a property such as `-Dslices=always,3` names, or all tests
/// if it is not set. JUnit finds this filter by itself.
public final class SliceFilter implements PostDiscoveryFilter {
  private final String chosen = System.getProperty("slices", "");
  private final Slices slices = Slices.read();

  @Override
  public FilterResult apply(TestDescriptor test) {
    if (chosen.isEmpty() || !(test.getSource().orElse(null) instanceof MethodSource method)) {
      return FilterResult.included("no slice decides on it");
    }
    return FilterResult.includedIf(
        slices.includes(
            Set.of(chosen.split(",", -1)),
            method.getJavaClass().getNestHost().getSimpleName(),
            method.getMethodName()));
  }
}
