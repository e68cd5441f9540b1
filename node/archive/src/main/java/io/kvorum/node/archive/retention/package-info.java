/// Decides which backups to delete, and deletes them in a safe order.
@NullMarked
package io.kvorum.node.archive.retention;

import org.jspecify.annotations.NullMarked;
