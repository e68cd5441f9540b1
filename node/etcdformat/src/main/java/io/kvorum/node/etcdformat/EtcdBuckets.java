package io.kvorum.node.etcdformat;

import com.fasterxml.jackson.core.JsonGenerator;
import io.kvorum.node.core.kv.auth.AuthRole;
import io.kvorum.node.core.kv.auth.User;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.etcdformat.bolt.BoltBucket;
import io.kvorum.node.net.json.JsonObjects;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The buckets of etcd's database, filled from one view of the state. Changes and the keys of API
/// v2 are read when their bucket is written; everything else is in memory.
///
/// @param apiVersion the etcd release whose layout this is
/// @param downgradeTarget the version of a running downgrade, or empty
public record EtcdBuckets(
    ReadView view, Cluster cluster, String apiVersion, String downgradeTarget) {

  static final String KEY = "key";
  static final String META = "meta";
  static final String LEASE = "lease";
  static final String STORAGE_VERSION = "storageVersion";
  static final String SCHEDULED_COMPACTION = "scheduledCompactRev";
  static final String FINISHED_COMPACTION = "finishedCompactRev";

  /// The version of what Kvorum adds to etcd's file, as one byte in [#META]. A file of format 1
  /// lacks the row, as etcd's own do.
  static final String KVORUM_FORMAT = "kvorumFormat";

  static final int FORMAT = 1;

  static final String AUTH = "auth";
  static final String AUTH_ENABLED = "authEnabled";
  static final String AUTH_REVISION = "authRevision";
  static final String AUTH_ROLES = "authRoles";
  static final String AUTH_USERS = "authUsers";
  static final byte[] ON = {1};
  static final byte[] OFF = {0};

  /// Returns all buckets, sorted by name.
  public List<BoltBucket> all() {
    return Stream.concat(ofEtcd().stream(), V2Bucket.of(V2Nodes.of(view.v2())).stream())
        .sorted(Comparator.comparing(BoltBucket::name))
        .toList();
  }

  private List<BoltBucket> ofEtcd() {
    return List.of(
        bucket("alarm", alarms()),
        bucket(AUTH, auth(view)),
        bucket(AUTH_ROLES, roles(view)),
        bucket(AUTH_USERS, users(view)),
        bucket("cluster", clusterRows()),
        new BoltBucket(KEY, ChangeRows.totals(view), () -> new ChangeRows(view)),
        bucket(LEASE, leases(view)),
        bucket("members", members()),
        bucket("members_removed", removed()),
        bucket(META, meta()));
  }

  /// Returns the buckets that have no history: those of leases, users and roles.
  static List<BoltBucket> leasesAndAccounts(ReadView view) {
    return List.of(
        bucket(AUTH, auth(view)),
        bucket(AUTH_ROLES, roles(view)),
        bucket(AUTH_USERS, users(view)),
        bucket(LEASE, leases(view)));
  }

  private static BoltBucket bucket(String name, Map<byte[], byte[]> rows) {
    return BoltBucket.of(name, rows);
  }

  private static Map<byte[], byte[]> rows() {
    return new TreeMap<>(Arrays::compareUnsigned);
  }

  /// Omits a fence and any other alarm CORRUPT, because a restored etcd would reject all writes.
  private Map<byte[], byte[]> alarms() {
    Map<byte[], byte[]> rows = rows();
    for (Alarm alarm : view.alarms()) {
      if (!alarm.type().matches(Alarm.Type.CORRUPT)) {
        rows.put(EtcdRows.alarmKey(alarm), EtcdRows.NOTHING);
      }
    }
    return rows;
  }

  private static Map<byte[], byte[]> auth(ReadView view) {
    Map<byte[], byte[]> rows = rows();
    rows.put(utf8(AUTH_ENABLED), view.accounts().enabled() ? ON : OFF);
    rows.put(utf8(AUTH_REVISION), EtcdRows.number(view.accounts().revision()));
    return rows;
  }

  private static Map<byte[], byte[]> roles(ReadView view) {
    Map<byte[], byte[]> rows = rows();
    for (AuthRole role : view.accounts().roles()) {
      rows.put(utf8(role.name()), AccountRows.value(role));
    }
    return rows;
  }

  private static Map<byte[], byte[]> users(ReadView view) {
    Map<byte[], byte[]> rows = rows();
    for (User user : view.accounts().users()) {
      rows.put(utf8(user.name()), AccountRows.value(user));
    }
    return rows;
  }

  private Map<byte[], byte[]> clusterRows() {
    Map<byte[], byte[]> rows = rows();
    if (!cluster.version().isEmpty()) {
      rows.put(utf8("clusterVersion"), utf8(cluster.version() + ".0"));
    }
    rows.put(utf8("downgrade"), utf8(downgrade()));
    return rows;
  }

  private String downgrade() {
    return JsonObjects.write(json -> {
      json.writeStringField("target-version", downgradeTarget);
      json.writeBooleanField("enabled", !downgradeTarget.isEmpty());
    });
  }

  /// The leases of a fenced store get their whole TTL. It renews them after the snapshot too, so a
  /// checkpoint could end a lock in the restored store while its holder still counts on it.
  private static Map<byte[], byte[]> leases(ReadView view) {
    boolean isFenced = view.alarms().stream().anyMatch(alarm -> alarm.type() == Alarm.Type.CORRUPT);
    Map<byte[], byte[]> rows = rows();
    for (Lease lease : view.leases()) {
      Lease saved = isFenced ? new Lease(lease.id(), lease.ttlSeconds(), 0, lease.tenant()) : lease;
      rows.put(EtcdRows.number(lease.id()), EtcdRows.leaseValue(saved));
    }
    return rows;
  }

  private Map<byte[], byte[]> members() {
    Map<byte[], byte[]> rows = rows();
    for (MemberRecord member : cluster.members().values()) {
      rows.put(utf8(member.id().toString()), utf8(json(member)));
    }
    return rows;
  }

  private static String json(MemberRecord member) {
    return JsonObjects.write(json -> {
      json.writeFieldName("id");
      writeId(json, member.id());
      JsonObjects.writeStringsField(json, "peerURLs", member.peerUrls());
      if (member.learner()) {
        json.writeBooleanField("isLearner", true);
      }
      if (member.started()) {
        json.writeStringField("name", member.attributes().name());
        JsonObjects.writeStringsField(json, "clientURLs", member.attributes().clientUrls());
      }
    });
  }

  private Map<byte[], byte[]> removed() {
    Map<byte[], byte[]> rows = rows();
    for (MemberId id : cluster.removed()) {
      rows.put(utf8(id.toString()), utf8("removed"));
    }
    return rows;
  }

  private Map<byte[], byte[]> meta() {
    Map<byte[], byte[]> rows = rows();
    rows.put(utf8("consistent_index"), EtcdRows.number(view.appliedIndex()));
    rows.put(utf8("term"), EtcdRows.number(view.appliedTerm()));
    rows.put(utf8("confState"), utf8(confState()));
    rows.put(utf8(STORAGE_VERSION), utf8(apiVersion));
    if (view.compactRevision() >= 0) {
      rows.put(utf8(SCHEDULED_COMPACTION), EtcdRows.revision(view.compactRevision(), 0));

      rows.put(utf8(FINISHED_COMPACTION), EtcdRows.revision(view.compactRevision(), 0));
    }
    return rows;
  }

  private String confState() {
    return JsonObjects.write(json -> {
      writeIds(json, "voters", cluster.membership().voters());
      if (!cluster.membership().learners().isEmpty()) {
        writeIds(json, "learners", cluster.membership().learners());
      }
      json.writeBooleanField("auto_leave", false);
    });
  }

  private static void writeIds(JsonGenerator json, String name, Collection<MemberId> members)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (MemberId member : members) {
      writeId(json, member);
    }
    json.writeEndArray();
  }

  private static void writeId(JsonGenerator json, MemberId member) throws IOException {
    json.writeNumber(Long.toUnsignedString(member.value()));
  }

  static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
