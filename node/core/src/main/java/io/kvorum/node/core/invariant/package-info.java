/// Assertions that are always on, in production and in tests.
@NullMarked
package io.kvorum.node.core.invariant;

import org.jspecify.annotations.NullMarked;
