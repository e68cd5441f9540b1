package io.kvorum.node.transport.tls;

import io.kvorum.node.net.tls.Trust;
import io.netty.handler.ssl.SslContext;
import java.util.Optional;

/// What one reading of the TLS files has given.
///
/// @param context for new connections
/// @param authorities the rule of the CA file for open connections; empty if there is none
record LoadedTls(SslContext context, Optional<Trust.Rule> authorities) {}
