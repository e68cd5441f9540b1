package io.kvorum.node.server.cluster.discovery;

/// Discovery has filled the cluster without this member.
public final class FullClusterException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String founders;

  FullClusterException(String message, String founders) {
    super(message);
    this.founders = founders;
  }

  /// The cluster's members, in the format of `--initial-cluster`.
  public String founders() {
    return founders;
  }
}
