/// The Lock and Election services. Callers wait in a queue of keys under a common prefix.
@NullMarked
package io.kvorum.node.server.api.lock;

import org.jspecify.annotations.NullMarked;
