package io.kvorum.node.core.kv.model;

/// The user who makes a request, and the auth revision at which the user was authenticated.
///
/// @param authRevision 0 for nobody
public record Identity(String user, long authRevision) {

  /// A client without token or certificate.
  public static final Identity NOBODY = new Identity("", 0);

  /// The identity of proposals that members make themselves. No user has an empty name.
  public static final Identity CLUSTER = new Identity("", 1);

  public boolean isCluster() {
    return equals(CLUSTER);
  }
}
