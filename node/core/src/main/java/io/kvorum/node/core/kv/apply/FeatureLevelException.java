package io.kvorum.node.core.kv.apply;

/// The cluster's feature level is newer than this program supports. The member stops before it
/// applies an entry that it does not understand.
public final class FeatureLevelException extends RuntimeException {

  private FeatureLevelException(int level) {
    super(
        "the cluster has feature level "
            + level
            + ", but this version supports levels up to "
            + KvStateMachine.MAX_FEATURE_LEVEL
            + "; run a newer version");
  }

  static void check(int level) {
    if (level > KvStateMachine.MAX_FEATURE_LEVEL) {
      throw new FeatureLevelException(level);
    }
  }
}
