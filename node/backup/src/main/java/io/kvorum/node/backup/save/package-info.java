/// Saves full backups and deltas from a running store, and proves that they restore.
@NullMarked
package io.kvorum.node.backup.save;

import org.jspecify.annotations.NullMarked;
