/// Sends backups to clients, and restores one into a new data directory. The file format is in the
/// module `node/backup`.
@NullMarked
package io.kvorum.node.server.backup;

import org.jspecify.annotations.NullMarked;
