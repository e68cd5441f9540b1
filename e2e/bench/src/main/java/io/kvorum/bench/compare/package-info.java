/// `bench compare`: the scenarios, their targets and the table of results.
@NullMarked
package io.kvorum.bench.compare;

import org.jspecify.annotations.NullMarked;
