/// `bench compare`: the cases, and the rounds in which the systems take turns.
@NullMarked
package io.kvorum.bench.compare;

import org.jspecify.annotations.NullMarked;
