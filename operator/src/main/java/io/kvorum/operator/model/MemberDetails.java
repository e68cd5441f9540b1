package io.kvorum.operator.model;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// What only the status needs to know of a member.
///
/// @param throttlingMillicores its CPU limit while that slows it down, and otherwise 0
/// @param memoryLimitBytes the limit that its Pod really has, or [Long#MAX_VALUE]
/// @param problem Kubernetes' message on why the Pod is not running
/// @param unbound whether that message is about a claim that gets no volume
/// @param since the Pod's creation time
public record MemberDetails(
    @Nullable String node,
    @Nullable String version,
    int featureLevel,
    int throttlingMillicores,
    long memoryLimitBytes,
    long databaseBytes,
    @Nullable String problem,
    boolean unbound,
    Instant since) {
  public static final MemberDetails NONE =
      new MemberDetails(null, null, 0, 0, Long.MAX_VALUE, 0, null, false, Instant.MAX);
}
