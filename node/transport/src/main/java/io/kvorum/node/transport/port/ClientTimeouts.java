package io.kvorum.node.transport.port;

import io.kvorum.node.net.limits.CpuLimit;

/// The timeouts for slow clients.
///
/// @param decisionMillis for the TLS handshake and the first bytes: many round trips on the worst
///   link, but short enough that idle connections cannot pile up
/// @param requestMillis for the request headers, or for a body that is discarded
/// @param bodyMillis the upper limit for a body that a handler reads
/// @param lingerMillis for discarding input after an early response
public record ClientTimeouts(
    long decisionMillis, long requestMillis, long bodyMillis, long lingerMillis) {

  public static final ClientTimeouts USUAL =
      new ClientTimeouts(CpuLimit.OF_PROCESS.stretch(10_000), 15_000, 60_000, 2_000);
}
