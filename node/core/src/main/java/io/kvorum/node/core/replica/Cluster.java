package io.kvorum.node.core.replica;

import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.NamedRecord;
import io.kvorum.node.core.kv.model.RecordChange;
import io.kvorum.node.core.kv.model.RecordNames;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// The members of the cluster. They are replicated through the log and stored as named records, in
/// the same batch as the applied index.
///
/// Invariant: no id is both a member and removed.
///
/// @param members by id
/// @param removed ids that are never reused
/// @param version major.minor of the etcd API that all members speak; empty until agreed
public record Cluster(
    SortedMap<MemberId, MemberRecord> members, SortedSet<MemberId> removed, String version) {
  /// The initial value for a member that joins.
  public static final Cluster UNKNOWN = new Cluster(new TreeMap<>(), new TreeSet<>(), "");

  public Cluster {
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
  }

  /// A new cluster of these members.
  public static Cluster of(Collection<MemberRecord> initialMembers) {
    var members = new TreeMap<MemberId, MemberRecord>();
    for (MemberRecord initialMember : initialMembers) {
      members.put(initialMember.id(), initialMember);
    }
    return new Cluster(members, new TreeSet<>(), "");
  }

  /// The result of applying a change.
  public sealed interface Change {
    /// It takes effect; the records persist it.
    record Accepted(Cluster after, List<RecordChange> records) implements Change {
      public Accepted {
        records = List.copyOf(records);
      }
    }

    /// It has no effect.
    record Rejected(MembershipRejection reason) implements Change {}
  }

  /// Applies a membership request. The result depends only on the log, so every member gets the
  /// same.
  ///
  /// @param maxLearners the proposer's limit, which is stored in the entry
  public Change apply(MembershipRequest request, int maxLearners) {
    Optional<MembershipRejection> rejection = rejection(request, maxLearners);
    if (rejection.isPresent()) {
      return new Change.Rejected(rejection.get());
    }
    return switch (request) {
      case MembershipRequest.Add(MemberId id, List<String> urls, boolean learner) ->
          with(new MemberRecord(id, urls, learner, MemberRecord.Attributes.UNPUBLISHED));
      case MembershipRequest.Promote(MemberId id) -> with(member(id).promoted());
      case MembershipRequest.UpdatePeerUrls(MemberId id, List<String> urls) ->
          with(member(id).withPeerUrls(urls));
      case MembershipRequest.Remove(MemberId id) -> without(id);
    };
  }

  /// Why the request contradicts this cluster, if it does.
  public Optional<MembershipRejection> rejection(MembershipRequest request, int maxLearners) {
    MemberId id = request.member();
    return switch (request) {
      case MembershipRequest.Add _ when id.isNone() -> notFound();
      case MembershipRequest.Add add -> rejectionOf(add, maxLearners);
      case MembershipRequest.Promote _ when !members.containsKey(id) -> notFound();
      case MembershipRequest.Promote _ when !member(id).learner() ->
          Optional.of(MembershipRejection.NOT_LEARNER);
      case MembershipRequest.Remove _ when !members.containsKey(id) -> notFound();
      case MembershipRequest.Remove _ when isVoter(id) && voters().size() == 1 ->
          Optional.of(MembershipRejection.NOT_ENOUGH_STARTED);
      case MembershipRequest.UpdatePeerUrls _ when !members.containsKey(id) -> notFound();
      case MembershipRequest.UpdatePeerUrls update when isTaken(update.peerUrls(), id) ->
          Optional.of(MembershipRejection.PEER_URL_EXISTS);
      case MembershipRequest.Promote _,
          MembershipRequest.Remove _,
          MembershipRequest.UpdatePeerUrls _ ->
          Optional.empty();
    };
  }

  private Optional<MembershipRejection> rejectionOf(MembershipRequest.Add add, int maxLearners) {
    if (removed.contains(add.member())) {
      return notFound();
    }
    if (members.containsKey(add.member())) {
      return Optional.of(MembershipRejection.MEMBER_EXISTS);
    }
    if (isTaken(add.peerUrls(), add.member())) {
      return Optional.of(MembershipRejection.PEER_URL_EXISTS);
    }
    return add.learner() && learners() >= maxLearners
        ? Optional.of(MembershipRejection.TOO_MANY_LEARNERS)
        : Optional.empty();
  }

  private static Optional<MembershipRejection> notFound() {
    return Optional.of(MembershipRejection.MEMBER_NOT_FOUND);
  }

  private boolean isTaken(List<String> urls, MemberId by) {
    return members.values().stream()
        .filter(member -> !member.id().equals(by))
        .anyMatch(member -> !Collections.disjoint(member.peerUrls(), urls));
  }

  private long learners() {
    return members.values().stream().filter(MemberRecord::learner).count();
  }

  private MemberRecord member(MemberId id) {
    return maybeMember(id).orElseThrow();
  }

  public Optional<MemberRecord> maybeMember(MemberId id) {
    return Optional.ofNullable(members.get(id));
  }

  private Change with(MemberRecord member) {
    return new Change.Accepted(replaced(member), List.of(record(member)));
  }

  private Cluster replaced(MemberRecord member) {
    var after = new TreeMap<>(members);
    after.put(member.id(), member);
    return new Cluster(after, removed, version);
  }

  private Change without(MemberId id) {
    var after = new TreeMap<>(members);
    after.remove(id);
    var tombstones = new TreeSet<>(removed);
    tombstones.add(id);
    return new Change.Accepted(
        new Cluster(after, tombstones, version),
        List.of(
            new RecordChange(name(RecordNames.MEMBERS, id), null),
            new RecordChange(RecordNames.attributes(id.value()), null),
            new RecordChange(name(RecordNames.REMOVED, id), Bytes.EMPTY)));
  }

  /// Returns the cluster with a member's published attributes. Those of an unknown member are
  /// ignored.
  Cluster withAttributes(Command.MemberAttributes published) {
    return maybeMember(new MemberId(published.memberId()))
        .map(member -> replaced(member.withAttributes(attributes(published))))
        .orElse(this);
  }

  Cluster withVersion(String agreed) {
    return new Cluster(members, removed, agreed);
  }

  /// The highest feature level that any member has published.
  int highestFeatureLevel() {
    return members.values().stream()
        .mapToInt(member -> member.attributes().featureLevel())
        .max()
        .orElse(0);
  }

  /// The records that store this cluster in an empty state machine.
  public List<RecordChange> records() {
    var changes = new ArrayList<RecordChange>();
    members.values().forEach(member -> changes.add(record(member)));
    removed.forEach(
        id -> changes.add(new RecordChange(name(RecordNames.REMOVED, id), Bytes.EMPTY)));
    return changes;
  }

  /// Reads the cluster from the state machine's records.
  public static Cluster read(RecordSource source) {
    var members = new TreeMap<MemberId, MemberRecord>();
    for (NamedRecord record : source.records(RecordNames.MEMBERS)) {
      MemberRecord member = MemberCodec.decodeMember(record.value().array());
      members.put(member.id(), member);
    }
    for (NamedRecord record : source.records(RecordNames.ATTRIBUTES)) {
      Command.MemberAttributes published = CommandCodec.decodeAttributes(record.value());
      members.computeIfPresent(
          new MemberId(published.memberId()),
          (_, member) -> member.withAttributes(attributes(published)));
    }
    var removed = new TreeSet<MemberId>();
    for (NamedRecord record : source.records(RecordNames.REMOVED)) {
      String name = record.name().toString();
      removed.add(MemberId.parse(name.substring(RecordNames.REMOVED.length())));
    }
    String version = source.record(RecordNames.CLUSTER_VERSION).map(Bytes::toString).orElse("");
    return new Cluster(members, removed, version);
  }

  /// Read access to a state machine's records.
  public interface RecordSource {
    List<NamedRecord> records(Bytes prefix);

    Optional<Bytes> record(Bytes name);
  }

  private static MemberRecord.Attributes attributes(Command.MemberAttributes published) {
    return new MemberRecord.Attributes(
        published.name(), published.clientUrls(), published.apiVersion(), published.featureLevel());
  }

  private static RecordChange record(MemberRecord member) {
    return new RecordChange(
        name(RecordNames.MEMBERS, member.id()), Bytes.wrap(MemberCodec.encodeMember(member)));
  }

  private static Bytes name(Bytes prefix, MemberId id) {
    return Bytes.utf8(prefix + id.toString());
  }

  /// The voters and learners, as Raft needs them.
  public Membership membership() {
    return Membership.of(
        ids(members.values().stream().filter(member -> !member.learner()).toList()),
        ids(members.values().stream().filter(MemberRecord::learner).toList()));
  }

  private static List<MemberId> ids(List<MemberRecord> members) {
    return members.stream().map(MemberRecord::id).toList();
  }

  /// The voting members.
  public List<MemberRecord> voters() {
    return members.values().stream().filter(member -> !member.learner()).toList();
  }

  /// Called for every batch, so it does not allocate.
  public boolean isVoter(MemberId id) {
    MemberRecord member = members.get(id);
    return member != null && !member.learner();
  }

  public boolean isLearner(MemberId id) {
    return maybeMember(id).map(MemberRecord::learner).orElse(false);
  }

  public boolean isRemoved(MemberId id) {
    return removed.contains(id);
  }
}
