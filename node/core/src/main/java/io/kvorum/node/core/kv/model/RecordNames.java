package io.kvorum.node.core.kv.model;

/// The names of the records that commands write. The replica writes all others.
public final class RecordNames {

  /// The text of the last `Command.ClusterVersion`.
  public static final Bytes CLUSTER_VERSION = Bytes.utf8("cluster-version");

  /// The name prefix of the members' attributes.
  public static final Bytes ATTRIBUTES = Bytes.utf8("attributes/");

  /// The name prefixes of member records and of removed members.
  public static final Bytes MEMBERS = Bytes.utf8("member/");

  public static final Bytes REMOVED = Bytes.utf8("removed/");

  /// What a restored cluster began with.
  public static final Bytes ORIGIN = Bytes.utf8("origin");

  private RecordNames() {}

  /// Whether a record describes the members, their versions or their origin.
  /// `Command.ChangeRecords` must not change those.
  public static boolean isOfMembers(Bytes name) {
    String text = name.toString();
    return name.equals(CLUSTER_VERSION)
        || name.equals(ORIGIN)
        || text.startsWith(ATTRIBUTES.toString())
        || text.startsWith(MEMBERS.toString())
        || text.startsWith(REMOVED.toString());
  }

  /// The name of the record with a member's last `Command.MemberAttributes`, encoded by
  /// `CommandCodec.encodeAttributes`.
  public static Bytes attributes(long memberId) {
    return Bytes.utf8("attributes/" + String.format("%016x", memberId));
  }
}
