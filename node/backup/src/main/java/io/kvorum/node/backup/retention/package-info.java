/// Decides which backups to delete, and deletes them in a safe order.
@NullMarked
package io.kvorum.node.backup.retention;

import org.jspecify.annotations.NullMarked;
