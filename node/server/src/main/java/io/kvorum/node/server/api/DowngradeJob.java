package io.kvorum.node.server.api;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.RecordChange;
import io.kvorum.node.datadir.DowngradeRecord;
import io.kvorum.node.proto.etcd.DowngradeRequest;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A recorded request to downgrade the cluster by one minor version. It stays in the state until it
/// is cancelled, and appears in each member's status and in backups.
public final class DowngradeJob {

  private static final Pattern VERSION =
      Pattern.compile("(\\d{1,6})\\.(\\d{1,6})(?:\\.\\d{1,6}(?:[-+].*)?)?");

  private DowngradeJob() {}

  /// How to handle a request.
  public sealed interface Decision {
    record Rejected(ApiError error) implements Decision {}

    /// The request succeeds without a change.
    record Granted() implements Decision {}

    /// The request succeeds once the change is applied.
    record Change(RecordChange change) implements Decision {}
  }

  /// Decides on a request, given the state after its read barrier.
  ///
  /// @param clusterVersion such as 3.6; empty while there is none
  public static Decision decide(
      DowngradeRequest request, String clusterVersion, Optional<String> inFlight) {
    return switch (request.getAction()) {
      case VALIDATE -> validate(request, clusterVersion, inFlight);
      case ENABLE ->
          validate(request, clusterVersion, inFlight) instanceof Decision.Rejected rejected
              ? rejected
              : change(Bytes.utf8(minor(request.getVersion()) + ".0"));
      case CANCEL ->
          inFlight.isPresent() ? change(null) : new Decision.Rejected(ApiError.NO_DOWNGRADE);
      case UNRECOGNIZED -> new Decision.Rejected(ApiError.UNKNOWN_METHOD);
    };
  }

  private static Decision change(@Nullable Bytes target) {
    return new Decision.Change(new RecordChange(DowngradeRecord.NAME, target));
  }

  private static Decision validate(
      DowngradeRequest request, String clusterVersion, Optional<String> inFlight) {
    String target = minor(request.getVersion());
    if (target.isEmpty()) {
      return new Decision.Rejected(ApiError.WRONG_DOWNGRADE_FORMAT);
    }
    if (clusterVersion.isEmpty()) {
      return new Decision.Rejected(ApiError.NO_CLUSTER_VERSION);
    }
    if (!target.equals(minorBefore(clusterVersion))) {
      return new Decision.Rejected(ApiError.INVALID_DOWNGRADE_TARGET);
    }
    return inFlight.isPresent()
        ? new Decision.Rejected(ApiError.DOWNGRADE_IN_PROGRESS)
        : new Decision.Granted();
  }

  /// Returns major.minor of a version, or the empty string if it is malformed.
  private static String minor(String version) {
    Matcher parts = VERSION.matcher(version);
    return parts.matches()
        ? Integer.parseInt(parts.group(1)) + "." + Integer.parseInt(parts.group(2))
        : "";
  }

  private static String minorBefore(String version) {
    Matcher parts = VERSION.matcher(version);
    return parts.matches() && Integer.parseInt(parts.group(2)) > 0
        ? Integer.parseInt(parts.group(1)) + "." + (Integer.parseInt(parts.group(2)) - 1)
        : "";
  }
}
