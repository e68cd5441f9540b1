package io.kvorum.node.ctl.migrate;

import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.client.CtlConfig;
import io.kvorum.node.ctl.client.KeySpan;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.ctl.snapshot.SnapshotDownload;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.StatusRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The running store that a standby copies.
///
/// Its fence is the alarm CORRUPT. That passes through its log, so every member refuses every later
/// write, also on open connections and after a restart. NOSPACE would let deletions pass.
public record ImportSource(Client client) implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofHours(1);

  /// The member ID of a fence begins with "kvo", which tells it from a true alarm.
  private static final long FENCE_MARK = 0x6b766fL;

  private static final int FENCE_BITS = 40;

  /// Connects to the endpoints in the command's argument.
  public static ImportSource open(Invocation invocation) throws CtlFailure, IOException {
    List<ClientEndpoint> endpoints =
        new ArrayList<>(CtlConfig.endpoints(List.of(invocation.argument(0).split(",", -1))));
    // Each attempt begins at another member, in case one hangs.
    Collections.shuffle(endpoints);
    return new ImportSource(
        Client.open(
            SecondClusterFlags.settings(invocation, "source-", endpoints)
                .withCommandTimeout(TIMEOUT),
            invocation.console()));
  }

  public static boolean isAway(CtlFailure failure) {
    return failure
        .text()
        .matches("(?s).*(deadline exceeded|Unavailable|no leader|timed out|cannot watch).*");
  }

  public static String explain(String endpoints, CtlFailure failure) {
    String advice =
        isAway(failure)
            ? "; check the endpoints, the network and the certificates"
            : failure.text().matches(".*(authentication failed|permission denied|user name).*")
                ? "; give the credentials of a user with the role root"
                : "";
    return "the source %s: %s%s".formatted(endpoints, failure.text(), advice);
  }

  RemoteStore keys() {
    return new RemoteStore(client, KeySpan.EVERYTHING);
  }

  /// Refuses a source that is empty, fenced or too large.
  ///
  /// @param maxBytes 0 for no limit
  public void requireImportable(long maxBytes) throws CtlFailure, IOException {
    if (keys().revision() == 1) {
      throw CtlFailure.error(
          "it is empty; check the endpoints, or create the cluster without an import");
    }
    if (alarms().stream().anyMatch(id -> id >>> FENCE_BITS == FENCE_MARK)) {
      throw CtlFailure.error(
          "it was fenced by a cut-over, so its data may be old; restore a backup instead, or run etcdctl alarm disarm there");
    }
    long bytes =
        client
            .read(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
            .getDbSizeInUse();
    if (maxBytes > 0 && bytes > maxBytes) {
      throw CtlFailure.error(
          "it holds %s, and the quota is %s; raise the size of the storage or the quota"
              .formatted(GoText.size(bytes), GoText.size(maxBytes)));
    }
  }

  public void download(Path file) throws CtlFailure, IOException {
    // The read finds a member that answers and is up to date.
    var _ = keys().revision();
    var _ = SnapshotDownload.save(client, file, SNAPSHOT_TIMEOUT.toNanos());
  }

  static long newFence() {
    return FENCE_MARK << FENCE_BITS | new SecureRandom().nextLong(1L << FENCE_BITS);
  }

  /// The member IDs of all alarms. In etcd, any other alarm can take the place of a fence.
  List<Long> alarms() throws CtlFailure, IOException {
    return client
        .read(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
        .getAlarmsList()
        .stream()
        .map(AlarmMember::getMemberID)
        .toList();
  }

  void setFence(long id, boolean raised) throws CtlFailure, IOException {
    var _ =
        client.read(
            MaintenanceGrpc.getAlarmMethod(),
            AlarmRequest.newBuilder()
                .setAction(
                    raised
                        ? AlarmRequest.AlarmAction.ACTIVATE
                        : AlarmRequest.AlarmAction.DEACTIVATE)
                .setAlarm(AlarmType.CORRUPT)
                .setMemberID(id)
                .build());
  }

  /// The same source for another thread.
  ImportSource sharing(Duration timeout) {
    return new ImportSource(client.within(timeout));
  }

  @Override
  public void close() {
    client.shutDown();
  }
}
