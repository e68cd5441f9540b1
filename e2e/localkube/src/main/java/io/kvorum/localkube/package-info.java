/// A Kubernetes for one machine. [io.kvorum.localkube.Main] is its command line.
@NullMarked
package io.kvorum.localkube;

import org.jspecify.annotations.NullMarked;
