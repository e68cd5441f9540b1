/// Runs Pods as local processes, with addresses, host names, volumes, probes, Services and logs.
@NullMarked
package io.kvorum.localkube.kubelet;

import org.jspecify.annotations.NullMarked;
