/// The write-ahead log: its file format and crash recovery. Start at `Log`.
@NullMarked
package io.kvorum.node.core.log;

import org.jspecify.annotations.NullMarked;
