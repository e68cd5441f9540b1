/// Injects gray failures, and measures what a stock client behind a Service gets.
@NullMarked
package io.kvorum.bench.faults;

import org.jspecify.annotations.NullMarked;
