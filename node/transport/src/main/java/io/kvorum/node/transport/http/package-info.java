/// HTTP requests and responses, independent of the protocol version.
@NullMarked
package io.kvorum.node.transport.http;

import org.jspecify.annotations.NullMarked;
