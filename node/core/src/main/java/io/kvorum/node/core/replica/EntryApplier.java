package io.kvorum.node.core.replica;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.apply.ResponseBudgets;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RecordChange;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.WouldWaitException;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.MembershipChange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The logic of the apply stage: applies committed entries, including membership changes, with one
/// atomic write per batch.
public final class EntryApplier {
  /// Applying this much takes about 200 µs. Beyond it, waking another thread pays.
  private static final int MAX_ENTRIES_AT_ONCE = 32;

  private static final long MAX_BYTES_AT_ONCE = 64 << 10;

  private KvStateMachine kv;
  private Cluster cluster;

  public EntryApplier(KvStateMachine kv, Cluster cluster) {
    this.kv = kv;
    this.cluster = cluster;
  }

  /// The result of a batch.
  ///
  /// @param answers one for each entry
  /// @param report must reach the replica before any caller is answered; null if the applied index
  ///   is enough
  public record Batch(AppliedBatch applied, List<Answer> answers, @Nullable AppliedReport report) {}

  /// The members as of the last batch.
  public Cluster cluster() {
    return cluster;
  }

  /// Returns a view of the current state. The caller must close it.
  public ReadView view() {
    return kv.view();
  }

  /// Switches to the state of a restored snapshot.
  public AppliedReport restored(KvStateMachine restored, Cluster members, int featureLevel) {
    kv = restored;
    cluster = members;
    return new AppliedReport(kv.appliedIndex(), List.of(), cluster, featureLevel);
  }

  /// Applies consecutive entries. Each gets an answer, even a malformed one.
  public Batch apply(List<Entry> entries) {
    return apply(entries, ResponseBudgets.NONE);
  }

  /// The same for entries whose callers have memory for the responses.
  public Batch apply(List<Entry> entries, ResponseBudgets budgets) {
    return applyBy(entries, committed -> kv.apply(committed, budgets));
  }

  /// Like `apply`, for a thread that must not wait. Returns null, and applies nothing, if the
  /// entries are much work or need the disk.
  public @Nullable Batch maybeApplyAtOnce(List<Entry> entries, ResponseBudgets budgets) {
    if (entries.size() > MAX_ENTRIES_AT_ONCE || Entry.sizeOf(entries) > MAX_BYTES_AT_ONCE) {
      return null;
    }
    Cluster before = cluster;
    try {
      return applyBy(entries, committed -> kv.applyAtOnce(committed, budgets));
    } catch (WouldWaitException _) {
      cluster = before;
      return null;
    }
  }

  private Batch applyBy(List<Entry> entries, Function<List<Committed>, AppliedBatch> stateMachine) {
    var pass = new Pass();
    var committed = new ArrayList<Committed>(entries.size());
    for (Entry entry : entries) {
      committed.add(pass.read(entry));
    }
    AppliedBatch applied = stateMachine.apply(committed);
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

  /// A pass over a batch before the state machine applies it. It tracks changes to the members, so
  /// each answer shows the members as of its own entry, regardless of batch boundaries.
  private final class Pass {
    final List<MembershipChange> changes = new ArrayList<>();

    /// The answers that do not come from the state machine, by index.
    final Map<Long, Answer> answers = new HashMap<>();

    /// Whether the replica needs an [AppliedReport].
    boolean telling;

    Committed read(Entry entry) {
      return switch (entry.type()) {
        case EPOCH -> new Committed.EpochEntry(entry.index(), entry.term(), entry.epochId());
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

    /// Tracks a command about members. Returns false if it is invalid and must have no effect.
    private boolean maybeFollow(byte[] data) {
      if (!(CommandCodec.read(data) instanceof CommandCodec.Content.Valid(Command command))) {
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
        case Cluster.Change.Rejected(MembershipRejection reason) -> {
          answers.put(entry.index(), new Answer.MembershipRejected(reason));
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

  /// Whether a command changes member attributes, the cluster version or the feature level.
  private static boolean isOfMembers(byte[] data) {
    CommandCodec.Kind kind = CommandCodec.maybeKind(data);
    return kind == CommandCodec.Kind.MEMBER_ATTRIBUTES
        || kind == CommandCodec.Kind.CLUSTER_VERSION
        || kind == CommandCodec.Kind.FEATURE_LEVEL;
  }
}
