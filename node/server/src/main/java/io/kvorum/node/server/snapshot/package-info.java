/// The state's folder on disk, and the transfer of snapshots between members.
@NullMarked
package io.kvorum.node.server.snapshot;

import org.jspecify.annotations.NullMarked;
