/// The storage interface of the state machine, and the formats of the rows in it.
@NullMarked
package io.kvorum.node.core.kv.store;

import org.jspecify.annotations.NullMarked;
