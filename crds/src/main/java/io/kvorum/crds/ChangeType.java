package io.kvorum.crds;

/// The changes that the operator makes to a cluster, one at a time.
public enum ChangeType implements ApiName {
  BOOTSTRAP_CLUSTER,
  ADOPT_VOLUMES,
  RECOVER_QUORUM,
  RESTORE_CLUSTER,
  ADD_MEMBER,
  REMOVE_MEMBER,
  REPLACE_MEMBER,
  UPDATE_MEMBER
}
