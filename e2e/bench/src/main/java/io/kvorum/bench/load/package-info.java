/// The load generator: connections, workloads, latency histograms and reports.
@NullMarked
package io.kvorum.bench.load;

import org.jspecify.annotations.NullMarked;
