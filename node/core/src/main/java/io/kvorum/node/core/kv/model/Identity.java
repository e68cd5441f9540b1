package io.kvorum.node.core.kv.model;

/// The user who makes a request, and the auth revision at which the user was authenticated.
///
/// @param authRevision 0 for nobody
/// @param outlastsChanges whether it stays valid while other accounts change. That of a signed
///   token does not, as in etcd
public record Identity(String user, long authRevision, boolean outlastsChanges) {

  /// A client without token or certificate.
  public static final Identity NOBODY = new Identity("", 0);

  /// The identity of proposals that members make themselves. No user has an empty name.
  public static final Identity CLUSTER = new Identity("", 1);

  public Identity(String user, long authRevision) {
    this(user, authRevision, false);
  }

  public boolean isCluster() {
    return equals(CLUSTER);
  }
}
