package io.kvorum.node.core.kv.model;

/// The names of the records that commands write. The replica writes all others.
public final class RecordNames {

  /// The text of the last `Command.ClusterVersion`.
  public static final Bytes CLUSTER_VERSION = Bytes.utf8("cluster-version");

  /// What the names of all members' attributes start with.
  public static final Bytes ATTRIBUTES = Bytes.utf8("attributes/");

  /// What the names of the members' own records start with, and those of removed members.
  public static final Bytes MEMBERS = Bytes.utf8("member/");

  public static final Bytes REMOVED = Bytes.utf8("removed/");

  private RecordNames() {}

  /// Whether a record says who the members are or what they can do: no command changes those by
  /// name.
  public static boolean isOfMembers(Bytes name) {
    String text = name.toString();
    return name.equals(CLUSTER_VERSION)
        || text.startsWith(ATTRIBUTES.toString())
        || text.startsWith(MEMBERS.toString())
        || text.startsWith(REMOVED.toString());
  }

  /// Where the last `Command.MemberAttributes` of a member stands, as that command encoded by
  /// `CommandCodec.encodeAttributes`.
  public static Bytes attributes(long memberId) {
    return Bytes.utf8("attributes/" + String.format("%016x", memberId));
  }
}
