/// Corruption detection: compares the hash of this member's state with the other members'.
@NullMarked
package io.kvorum.node.server.cluster.corruption;

import org.jspecify.annotations.NullMarked;
