/// The Maintenance service: status, alarms, hashes, snapshots and defragmentation.
@NullMarked
package io.kvorum.node.server.maintenance;

import org.jspecify.annotations.NullMarked;
