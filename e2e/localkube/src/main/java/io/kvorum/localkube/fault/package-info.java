/// Fault injection: kills processes, and loses nodes and volumes.
@NullMarked
package io.kvorum.localkube.fault;

import org.jspecify.annotations.NullMarked;
