package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.net.background.BackgroundFailures;
import java.util.List;

/// The newest view of the state, for any number of readers on any thread.
public final class LatestView {
  private volatile ReadView current;
  private volatile long revision;
  private volatile boolean isStandby;

  /// Takes ownership of the first view.
  public LatestView(ReadView first) {
    this.current = first;
    this.revision = first.revision();
    this.isStandby = first.standby().closed();
  }

  /// Publishes a view, takes ownership of it, and closes the previous one. Only one thread
  /// publishes.
  void publish(ReadView next) {
    ReadView before = current;
    current = next;
    revision = next.revision();
    // No entry makes a store a standby, so an open store saves this read.
    if (isStandby) {
      isStandby = next.standby().closed();
    }
    before.close();
  }

  /// Like [#publish], for the view of a snapshot. That may make a new member a standby.
  void publishRestored(ReadView next) {
    isStandby = isStandby || next.standby().closed();
    publish(next);
  }

  /// The newest view, retained; the caller closes it.
  ///
  /// @throws IllegalStateException after [#close]. That ends the timers of a Raft loop that clients
  ///   share, and that therefore outlives the member.
  public ReadView retain() {
    while (true) {
      ReadView view = current;
      if (view.maybeRetain()) {
        return view;
      }
      // A view is closed only after it is replaced, except for the last one.
      if (view.equals(current)) {
        throw new BackgroundFailures.StoppedException("the member has stopped");
      }
    }
  }

  public long revision() {
    return revision;
  }

  /// Whether the store follows a source, and rejects its own clients' writes.
  public boolean isStandby() {
    return isStandby;
  }

  public long compactRevision() {
    return current.compactRevision();
  }

  /// The users and roles of the newest view. They can be read without retaining it.
  public Accounts accounts() {
    return current.accounts();
  }

  public List<Alarm> alarms() {
    try (ReadView view = retain()) {
      return view.alarms();
    }
  }

  /// The newest view, not retained. Only the statistics that it has in memory may be read.
  public ReadView stats() {
    return current;
  }

  /// Closes the view. Call it after the last reader has finished.
  public void close() {
    current.close();
  }
}
