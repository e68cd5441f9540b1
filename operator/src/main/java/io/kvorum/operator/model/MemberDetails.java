package io.kvorum.operator.model;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// What only the status needs to know of a member.
///
/// @param trouble Kubernetes' message on why the Pod is not running
/// @param since the Pod's creation time
public record MemberDetails(
    @Nullable String node,
    @Nullable String version,
    int featureLevel,
    long databaseBytes,
    @Nullable String trouble,
    Instant since) {
  public static final MemberDetails NONE = new MemberDetails(null, null, 0, 0, null, Instant.MAX);
}
