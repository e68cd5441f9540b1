package io.kvorum.node.server.cluster.discovery;

/// Discovery has filled the cluster without this member.
public final class FullClusterException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String initialMembers;

  FullClusterException(String message, String initialMembers) {
    super(message);
    this.initialMembers = initialMembers;
  }

  /// The cluster's members, in the format of `--initial-cluster`.
  public String initialMembers() {
    return initialMembers;
  }
}
