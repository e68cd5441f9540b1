/// Assesses whether this member serves its clients much worse than its peers would.
@NullMarked
package io.kvorum.node.core.health;

import org.jspecify.annotations.NullMarked;
