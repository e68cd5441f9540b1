package io.kvorum.node.transport.tls;

import java.util.Optional;
import java.util.function.Supplier;

/// TLS between members. Each new connection gets the current context, so a renewed certificate is
/// used without a restart.
///
/// @param accepting absent if there is no certificate for listeners
public record PeerTls(Optional<ServerTls> accepting, Supplier<CurrentTls> dialling) {}
