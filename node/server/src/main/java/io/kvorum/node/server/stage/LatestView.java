package io.kvorum.node.server.stage;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.read.ReadView;

/// The newest view of the state, for any number of readers on any thread.
public final class LatestView {
  private volatile ReadView current;
  private volatile long revision;
  private volatile long bytesInUse;

  /// Takes ownership of the first view.
  public LatestView(ReadView first) {
    this.current = first;
    this.revision = first.revision();
    this.bytesInUse = first.bytesInUse();
  }

  /// Publishes a view, takes ownership of it, and closes the previous one. Only one thread
  /// publishes.
  void publish(ReadView next) {
    ReadView before = current;
    current = next;
    revision = next.revision();
    bytesInUse = next.bytesInUse();
    before.close();
  }

  /// The newest view, retained; the caller closes it.
  public ReadView retain() {
    while (true) {
      ReadView view = current;
      if (view.maybeRetain()) {
        return view;
      }
      // It was replaced meanwhile, so there is a newer one.
      Thread.onSpinWait();
    }
  }

  public long revision() {
    return revision;
  }

  public long compactRevision() {
    return current.compactRevision();
  }

  /// The users and roles of the newest view. They can be read without retaining it.
  public Accounts accounts() {
    return current.accounts();
  }

  /// The cluster's feature level.
  public int featureLevel() {
    return current.featureLevel();
  }

  public long bytesInUse() {
    return bytesInUse;
  }

  /// Closes the view. Call it after the last reader has finished.
  public void close() {
    current.close();
  }
}
