/// The Raft log's segment files on disk.
@NullMarked
package io.kvorum.node.storage.log;

import org.jspecify.annotations.NullMarked;
