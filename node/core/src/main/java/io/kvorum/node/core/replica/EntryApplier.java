package io.kvorum.node.core.replica;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.apply.Applied;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RecordChange;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.MembershipChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The logic of the apply stage: applies committed entries, including membership changes, with one
/// atomic write per batch.
public final class EntryApplier {
  private KvStateMachine kv;
  private Cluster cluster;

  public EntryApplier(KvStateMachine kv, Cluster cluster) {
    this.kv = kv;
    this.cluster = cluster;
  }

  /// What a batch brought.
  ///
  /// @param answers one for each entry
  /// @param report what agreement must be told before anybody is answered; null if it is enough to
  ///   tell it the index
  public record Batch(Applied applied, List<Answer> answers, @Nullable AppliedReport report) {}

  /// The members as of the last batch.
  public Cluster cluster() {
    return cluster;
  }

  /// A view of the present state, owned by the caller.
  public ReadView view() {
    return kv.view();
  }

  /// Goes on from another state: a snapshot was restored.
  public AppliedReport restored(KvStateMachine restored, Cluster members, int featureLevel) {
    kv = restored;
    cluster = members;
    return new AppliedReport(kv.appliedIndex(), List.of(), cluster, featureLevel);
  }

  /// Applies entries that follow one another. Whatever they hold, each gets an answer.
  public Batch apply(List<Entry> entries) {
    var pass = new Pass();
    var committed = new ArrayList<Committed>(entries.size());
    for (Entry entry : entries) {
      committed.add(pass.read(entry));
    }
    Applied applied = kv.apply(committed);
    Invariant.check(
        applied.outcomes().size() == entries.size(),
        "one outcome for each entry",
        applied.outcomes().size(),
        entries.size());
    var answers = new ArrayList<Answer>(entries.size());
    for (int i = 0; i < entries.size(); i++) {
      Answer own = pass.answers.get(entries.get(i).index());
      answers.add(own == null ? new Answer.Applied(applied.outcomes().get(i)) : own);
    }
    AppliedReport report =
        pass.telling
            ? new AppliedReport(
                entries.getLast().index(), pass.changes, cluster, applied.view().featureLevel())
            : null;
    return new Batch(applied, answers, report);
  }

  /// One look at the entries of a batch before the state machine gets them: what they say of
  /// members is followed here, and each answer shows the members as of its own entry, however the
  /// log was cut into batches.
  private final class Pass {
    final List<MembershipChange> changes = new ArrayList<>();

    /// By index, those that the state machine can't give.
    final Map<Long, Answer> answers = new HashMap<>();

    /// Whether agreement must be told.
    boolean telling;

    Committed read(Entry entry) {
      return switch (entry.type()) {
        case EMPTY -> with(entry, List.of());
        case COMMAND ->
            isOfMembers(entry.data()) && !maybeFollow(entry.data())
                ? with(entry, List.of())
                : new Committed.CommandEntry(entry.index(), entry.term(), entry.data());
        case MEMBERSHIP -> with(entry, change(entry));
      };
    }

    private static Committed with(Entry entry, List<RecordChange> records) {
      return new Committed.RecordsEntry(entry.index(), entry.term(), records);
    }

    /// Follows a command about members; false if it can't be true, and so must have no effect.
    private boolean maybeFollow(byte[] data) {
      if (!(CommandCodec.read(data) instanceof CommandCodec.Content.Sound(Command command))) {
        return true;
      }
      telling = true;
      if (command instanceof Command.MemberAttributes attributes) {
        boolean known = cluster.maybeMember(new MemberId(attributes.memberId())).isPresent();
        cluster = cluster.withAttributes(attributes);
        return known;
      }
      if (command instanceof Command.ClusterVersion(String version)) {
        cluster = cluster.withVersion(version);
      }
      return !(command instanceof Command.FeatureLevel(int level))
          || level <= cluster.highestFeatureLevel();
    }

    private List<RecordChange> change(Entry entry) {
      MemberCodec.Asked asked = MemberCodec.maybeAsked(entry.data());
      if (asked == null) {
        var unreadable = new Outcome.Unreadable("no membership change");
        answers.put(entry.index(), new Answer.Applied(unreadable));
        return List.of();
      }
      telling = true;
      return switch (cluster.apply(asked.request(), asked.maxLearners())) {
        case Cluster.Change.Refused(MembershipRefusal reason) -> {
          answers.put(entry.index(), new Answer.MembershipRefused(reason));
          yield List.of();
        }
        case Cluster.Change.Accepted(Cluster after, List<RecordChange> records) -> {
          cluster = after;
          changes.add(MembershipChange.decode(entry.data()));
          answers.put(entry.index(), new Answer.MembersChanged(cluster));
          yield records;
        }
      };
    }
  }

  /// Whether a command says who the members are, or what they can do.
  private static boolean isOfMembers(byte[] data) {
    CommandCodec.Kind kind = CommandCodec.maybeKind(data);
    return kind == CommandCodec.Kind.MEMBER_ATTRIBUTES
        || kind == CommandCodec.Kind.CLUSTER_VERSION
        || kind == CommandCodec.Kind.FEATURE_LEVEL;
  }
}
