/// What all work on an archive of backups shares: its failures and its work files.
@NullMarked
package io.kvorum.node.backup;

import org.jspecify.annotations.NullMarked;
