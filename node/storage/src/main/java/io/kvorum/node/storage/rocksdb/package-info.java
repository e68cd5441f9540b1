/// The state machine's store on RocksDB, with checkpoints for snapshots.
@NullMarked
package io.kvorum.node.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
