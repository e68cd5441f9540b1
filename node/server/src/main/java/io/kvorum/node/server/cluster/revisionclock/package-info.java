/// What a member does by itself for incremental backups: the revision clock, and ending holds.
@NullMarked
package io.kvorum.node.server.cluster.revisionclock;

import org.jspecify.annotations.NullMarked;
