/// What a long run records: its samples, the rule for a flat series, its findings and its plots.
@NullMarked
package io.kvorum.suite.soak;

import org.jspecify.annotations.NullMarked;
