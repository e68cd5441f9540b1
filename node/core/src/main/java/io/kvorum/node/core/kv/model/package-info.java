/// Commands, queries, outcomes and the values in them: the vocabulary of the key-value state
/// machine.
@NullMarked
package io.kvorum.node.core.kv.model;

import org.jspecify.annotations.NullMarked;
