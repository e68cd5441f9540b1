/// Runs Pods as local processes, with addresses, host names, volumes and probes.
@NullMarked
package io.kvorum.localkube.kubelet;

import org.jspecify.annotations.NullMarked;
