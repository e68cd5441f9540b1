/// DNS: SRV records, and host names that the JDK and gRPC would reject.
@NullMarked
package io.kvorum.node.net.dns;

import org.jspecify.annotations.NullMarked;
