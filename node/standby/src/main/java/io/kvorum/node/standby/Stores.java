package io.kvorum.node.standby;

import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.standby.CopiedAccounts;
import io.kvorum.node.proto.standby.SourceStatus;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.proto.standby.UpdateStandbyRequest;
import io.kvorum.node.proto.standby.UpdateStandbyResponse;
import java.util.List;
import java.util.Optional;

/// All that an [Agent] needs of the world. A call blocks for at most the timeout.
public interface Stores {
  /// Milliseconds on a monotonic clock.
  long now();

  long unixMillis();

  /// Sets the timeout of the calls that follow.
  void setTimeout(long millis);

  /// Tells people what happens.
  void log(String line);

  Target target();

  /// Connects to a member of the source that has a leader. A failure is that of all members.
  ///
  /// @param clusterId the cluster to prefer; 0 for any
  Source connect(long clusterId) throws StoreFailure;

  /// What both sides have.
  interface Keys {
    RangeResponse range(RangeRequest request) throws StoreFailure;
  }

  /// The standby, through any of its members.
  interface Target extends Keys {
    StandbyState get(boolean withLeases) throws StoreFailure;

    UpdateStandbyResponse update(UpdateStandbyRequest request) throws StoreFailure;
  }

  /// One connection to one member. Every call fails once it has broken, because the next one may
  /// lead to another history.
  interface Source extends Keys, AutoCloseable {
    /// Reads the alarms and then the revision, both linearizably.
    SourceStatus facts() throws StoreFailure;

    /// Raises or lifts the alarm CORRUPT with this member ID.
    void setFence(long id, boolean raised) throws StoreFailure;

    /// Watches all keys from a revision on, in place of the earlier watch.
    void watch(long revision) throws StoreFailure;

    /// The watch's next events, if any have arrived. A fragment may end inside a revision. Those
    /// that have arrived can still be read after the connection has broken.
    Optional<WatchResponse> events() throws StoreFailure;

    /// The IDs of all leases, as of the last [#facts] or later.
    List<Long> leases() throws StoreFailure;

    /// Asks for these leases at the same time. The answers have the same order.
    List<LeaseTimeToLiveResponse> timesToLive(List<Long> ids) throws StoreFailure;

    AuthVersion authVersion() throws StoreFailure;

    /// Why the source's keys of API v2, which are not copied, forbid a cut-over; empty if it serves
    /// none.
    Optional<String> v2Obstacle();

    /// Begins to read the users with their passwords. That may take minutes.
    Download downloadAccounts();

    @Override
    void close();
  }

  /// Changes with the users and roles.
  ///
  /// @param coversPasswords false for etcd 3.4 with users, whose `revision` is a hash of its lists
  record AuthVersion(boolean enabled, long revision, boolean coversPasswords) {
    long fingerprint() {
      return revision << 1 | (enabled ? 1 : 0);
    }
  }

  /// Accounts that are being read.
  interface Download {
    /// Returns nothing until they have arrived.
    Optional<CopiedAccounts> result() throws StoreFailure;
  }
}
