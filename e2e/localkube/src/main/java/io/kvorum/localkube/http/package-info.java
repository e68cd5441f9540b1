/// A small HTTP/1.1 server with TLS, streaming responses and WebSockets.
@NullMarked
package io.kvorum.localkube.http;

import org.jspecify.annotations.NullMarked;
