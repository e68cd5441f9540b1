package io.kvorum.crds;

/// The operator's steps, as its Events, its log, its metrics and `kubectl kvorum plan` name them.
public enum Action implements ApiName {
  ADOPT_MEMBERS(true),
  CREATE_POD(true),
  DELETE_POD(true),
  FENCE_POD(true),
  EXPAND_VOLUME(true),
  DELETE_VOLUME(true),
  RETIRE_VOLUME(true),
  CREATE_JOB(true),
  DELETE_SERVICE(true),
  ADD_LEARNER(true),
  PROMOTE(true),
  MOVE_LEADER(true),
  REMOVE_MEMBER(true),
  UPDATE_PEER_URL(true),
  DEFRAGMENT(true),
  DISARM(true),
  UPDATE_CERTIFICATES(true),
  CLOSE_MEMBER(true),
  OPEN_STORE(true),
  CREATE_AGENT(true),
  DELETE_AGENT(true),
  UPDATE_STANDBY(true),
  OPEN_STANDBY(true),
  REDIRECT_CLIENTS(true),
  CREATE_REIMPORT(true),
  DELETE_REIMPORT(false),
  APPLY_SERVICE(false),
  APPLY_DISRUPTION_BUDGET(false),
  APPLY_BOOTSTRAP_STATE(false),
  ADD_FINALIZER(false),
  REMOVE_FINALIZER(false),
  UPDATE_METADATA(false),
  MARK_VOLUME(false),
  SET_VOLUME_OWNER(false),
  CREATE_STORE_MEMBER(false),
  DELETE_STORE_MEMBER(false),
  UPDATE_CLUSTER_STATE(false),
  UPDATE_MEMBER_STATE(false),
  UPDATE_OPERATION_STATUS(false),
  CREATE_VOLUME(false),
  LABEL_POD(false),
  DELETE_JOB(false),
  REFRESH_MOUNT(false),
  COMPACT(false),
  WAIT(false),
  DONE(false);

  private final boolean hasEvent;

  Action(boolean hasEvent) {
    this.hasEvent = hasEvent;
  }

  /// False for bookkeeping, which is only logged.
  public boolean hasEvent() {
    return hasEvent;
  }
}
