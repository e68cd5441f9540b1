/// How the suites share one machine.
@NullMarked
package io.kvorum.suite.turns;

import org.jspecify.annotations.NullMarked;
