/// The Maintenance service: status, alarms, hashes, snapshots and defragmentation.
@NullMarked
package io.kvorum.node.server.api.maintenance;

import org.jspecify.annotations.NullMarked;
