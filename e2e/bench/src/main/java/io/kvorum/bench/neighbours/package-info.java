/// Measures what one tenant's floods cost another.
@NullMarked
package io.kvorum.bench.neighbours;

import org.jspecify.annotations.NullMarked;
