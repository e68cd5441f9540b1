/// Wires API server, controllers and kubelet together, and owns their state directory.
@NullMarked
package io.kvorum.localkube.cluster;

import org.jspecify.annotations.NullMarked;
