/// The chart's alerts and dashboards, and a real Prometheus that evaluates them.
@NullMarked
package io.kvorum.suite.monitoring;

import org.jspecify.annotations.NullMarked;
