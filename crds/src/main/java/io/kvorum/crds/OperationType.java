package io.kvorum.crds;

/// What a StoreOperation asks for.
public enum OperationType implements ApiName {
  MOVE_LEADER,
  REPLACE_MEMBER,
  RECOVER_QUORUM,
  RESTORE,
  CUT_OVER,
  ROLLOUT
}
