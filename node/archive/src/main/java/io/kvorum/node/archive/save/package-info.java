/// Saves full backups and deltas from a running store, and proves that they restore.
@NullMarked
package io.kvorum.node.archive.save;

import org.jspecify.annotations.NullMarked;
