/// Builds the TLS contexts of ports and outgoing connections from the flags, and reloads them when
/// their files change.
@NullMarked
package io.kvorum.node.transport.tls;

import org.jspecify.annotations.NullMarked;
