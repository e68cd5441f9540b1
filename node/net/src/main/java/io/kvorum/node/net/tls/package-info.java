/// Certificates and keys as they are written, and whose certificates count.
@NullMarked
package io.kvorum.node.net.tls;

import org.jspecify.annotations.NullMarked;
