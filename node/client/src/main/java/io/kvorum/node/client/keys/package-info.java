/// Work on many keys: paged reads, batched writes, watches and differences.
@NullMarked
package io.kvorum.node.client.keys;

import org.jspecify.annotations.NullMarked;
