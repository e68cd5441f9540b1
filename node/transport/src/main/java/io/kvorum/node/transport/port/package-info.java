/// A port that serves gRPC, HTTP/1.1 and HTTP/2 side by side, in plaintext and with TLS.
@NullMarked
package io.kvorum.node.transport.port;

import org.jspecify.annotations.NullMarked;
