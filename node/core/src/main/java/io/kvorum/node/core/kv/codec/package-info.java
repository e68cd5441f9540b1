/// The binary encoding of commands in log entries.
@NullMarked
package io.kvorum.node.core.kv.codec;

import org.jspecify.annotations.NullMarked;
