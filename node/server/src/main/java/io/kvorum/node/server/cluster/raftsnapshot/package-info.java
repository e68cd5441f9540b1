/// The transfer of snapshots between members.
@NullMarked
package io.kvorum.node.server.cluster.raftsnapshot;

import org.jspecify.annotations.NullMarked;
