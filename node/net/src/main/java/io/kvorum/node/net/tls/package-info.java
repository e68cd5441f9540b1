/// Certificates and keys: reading PEM files, issuing certificates, and verifying chains as Go does.
@NullMarked
package io.kvorum.node.net.tls;

import org.jspecify.annotations.NullMarked;
