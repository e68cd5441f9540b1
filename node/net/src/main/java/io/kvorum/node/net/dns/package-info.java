/// Names and where they lead: the service records (SRV) of DNS, which the JDK's address look-up
/// does not know, and hosts whose names the JDK and gRPC refuse.
@NullMarked
package io.kvorum.node.net.dns;

import org.jspecify.annotations.NullMarked;
