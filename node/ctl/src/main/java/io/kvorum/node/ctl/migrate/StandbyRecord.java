package io.kvorum.node.ctl.migrate;

import io.kvorum.node.ctl.client.Client;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.StandbyRequest;
import io.kvorum.node.proto.archive.StandbyState;
import java.io.IOException;
import java.util.function.UnaryOperator;

/// The standby's replicated record, as the follower last saw it.
final class StandbyRecord {
  private final Client target;
  private StandbyState state = StandbyState.getDefaultInstance();

  StandbyRecord(Client target) {
    this.target = target;
  }

  StandbyState seen() {
    return state;
  }

  StandbyState read() throws CtlFailure, IOException {
    StandbyState found =
        target.read(ArchiveGrpc.getStandbyMethod(), StandbyRequest.getDefaultInstance());
    // Another member may be behind.
    state = found.getVersion() >= state.getVersion() ? found : state;
    return state;
  }

  /// Changes the record, unless somebody else has since it was seen. Returns the record afterwards.
  StandbyState change(UnaryOperator<StandbyState.Builder> change) throws CtlFailure, IOException {
    state =
        target.read(
            ArchiveGrpc.getStandbyMethod(),
            StandbyRequest.newBuilder().setNext(change.apply(state.toBuilder())).build());
    return state;
  }
}
