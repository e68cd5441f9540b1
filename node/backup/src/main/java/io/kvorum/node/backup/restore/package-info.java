/// Finds, downloads and checks the backups for a revision, and composes them into one file.
@NullMarked
package io.kvorum.node.backup.restore;

import org.jspecify.annotations.NullMarked;
