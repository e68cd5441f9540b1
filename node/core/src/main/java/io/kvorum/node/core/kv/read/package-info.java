/// Reads: ranges, read-only transactions, history and hashes, all served from an immutable
/// `ReadView`.
@NullMarked
package io.kvorum.node.core.kv.read;

import org.jspecify.annotations.NullMarked;
