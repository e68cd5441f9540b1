/// Starts the control plane and the kubelet, and owns their state directory.
@NullMarked
package io.kvorum.localkube.cluster;

import org.jspecify.annotations.NullMarked;
