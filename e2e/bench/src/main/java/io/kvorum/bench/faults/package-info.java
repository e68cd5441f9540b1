/// Injects gray failures, and measures what stock clients get.
@NullMarked
package io.kvorum.bench.faults;

import org.jspecify.annotations.NullMarked;
