package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.etcd.ResponseHeader;

/// The hub's access to the state.
public interface WatchSource {
  /// The newest view, retained for the caller.
  ReadView retainView();

  /// The revision of the newest view.
  long revision();

  /// The revision below which the newest view has no history.
  long compactRevision();

  ResponseHeader header(long revision);

  /// The users and roles of the newest view.
  Accounts accounts();
}
