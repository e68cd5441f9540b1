/// Coverage-guided fuzzing of our parsers, with Jazzer.
@NullMarked
package io.kvorum.testkit.fuzz;

import org.jspecify.annotations.NullMarked;
