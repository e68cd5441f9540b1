package io.kvorum.operator.cluster;

import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.model.effects.Effects;
import io.kvorum.operator.model.effects.MemberListEffects;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The replicated part of a store as far as an operator sees it: the member list and the rules of
/// its changes.
///
/// It is whatever the processes make of it: `World` says which of them run.
final class FakeStore {

  /// Why the store rejected a call.
  static final class Rejected extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Rejected(String message) {
      super(message);
    }
  }

  /// A member by the committed list. `started`: a process has taken this identity.
  record Entry(String id, String url, boolean learner, boolean started, String member) {
    Entry(String id, String url, boolean learner, boolean started) {
      this(id, url, learner, started, url.replaceAll(".*//|[.:].*", ""));
    }

    Entry start() {
      return new Entry(id, url, learner, true);
    }

    MemberListEntry listed(MemberHealth health) {
      return new MemberListEntry(id, started ? member : "", url, learner, health);
    }
  }

  private List<Entry> list = List.of();
  private final List<String> removed = new ArrayList<>();
  private final List<String> former = new ArrayList<>();
  final Set<StoreAlarm> alarms = new LinkedHashSet<>();
  private int ids;
  private boolean formed;
  private @Nullable String leader;

  boolean formed() {
    return formed;
  }

  void form(String url) {
    if (formed) {
      throw new AssertionError("a second cluster was formed by " + url);
    }
    formed = true;
    list = List.of(new Entry(newId(), url, false, true));
  }

  /// A recovery: a new cluster of one member takes the place of this one. Returns that member's ID.
  String formAgain(String url) {
    list.forEach(entry -> former.add(entry.id()));
    alarms.clear();
    leader = null;
    formed = false;
    form(url);
    return "id" + ids;
  }

  boolean isOfFormerCluster(@Nullable String id) {
    return former.contains(id);
  }

  List<Entry> entries() {
    return list;
  }

  List<Entry> voters() {
    var voters = new ArrayList<>(list);
    voters.removeIf(Entry::learner);
    return voters;
  }

  Optional<Entry> byId(String id) {
    return find(e -> e.id().equals(id));
  }

  Optional<Entry> byUrl(String url) {
    return find(e -> e.url().equals(url));
  }

  /// A stream here would take a tenth of a simulation's time.
  Optional<Entry> find(Predicate<Entry> wanted) {
    for (Entry entry : list) {
      if (wanted.test(entry)) {
        return Optional.of(entry);
      }
    }
    return Optional.empty();
  }

  boolean wasRemoved(String id) {
    return removed.contains(id);
  }

  @Nullable String leader() {
    return leader;
  }

  /// A leader that runs stays; if none runs, one of the running voters follows, given a quorum.
  void elect(List<String> runningVoters) {
    if (runningVoters.size() < Situation.quorum(voters().size())) {
      leader = null;
    } else if (leader == null || !runningVoters.contains(leader)) {
      leader = runningVoters.getFirst();
    }
  }

  void started(String id) {
    list = list.stream().map(e -> e.id().equals(id) ? e.start() : e).toList();
  }

  private String newId() {
    ids++;
    return "id" + ids;
  }

  /// Makes a change that the rules below have admitted.
  void apply(Step.OfMemberList step) {
    List<Entry> before = list;
    list =
        MemberListEffects.apply(
                before.stream().map(e -> e.listed(Effects.NOT_RUNNING)).toList(), step)
            .stream()
            .map(e ->
                new Entry(
                    byId(e.id()).isPresent() ? e.id() : newId(),
                    e.peerUrl(),
                    e.learner(),
                    !e.name().isEmpty()))
            .toList();
    before.stream().map(Entry::id).filter(id -> byId(id).isEmpty()).forEach(removed::add);
    leader = removed.contains(leader) ? null : leader;
  }

  void admitLearner(String url, List<String> connectedVoters, boolean oldRule, int maxLearners) {
    requireLeader();
    if (byUrl(url).isPresent()) {
      throw new Rejected("etcdserver: Peer URLs already exists");
    }
    if (list.stream().filter(Entry::learner).count() >= maxLearners) {
      throw new Rejected("etcdserver: too many learner members in cluster");
    }
    int n = voters().size();
    int needed = oldRule ? n : n == 1 ? 0 : Situation.quorum(n + 1);
    if (connectedVoters.size() < needed) {
      throw new Rejected("etcdserver: unhealthy cluster");
    }
  }

  void admitPromotion(String id, boolean caughtUp) {
    requireLeader();
    Entry entry = byId(id).orElseThrow(() -> new Rejected("etcdserver: member not found"));
    if (!entry.learner()) {
      throw new Rejected("etcdserver: can only promote a learner member");
    }
    if (!caughtUp) {
      throw new Rejected("etcdserver: can only promote a learner member which is in sync");
    }
  }

  void admitRemoval(String id, List<String> runningVoters) {
    requireLeader();
    Entry entry = byId(id).orElseThrow(() -> new Rejected("etcdserver: member not found"));
    int n = voters().size();
    boolean active = runningVoters.contains(id);
    if (!entry.learner() && active && runningVoters.size() - 1 < 1 + (n - 1) / 2) {
      throw new Rejected("etcdserver: re-configuration failed due to not enough started members");
    }
  }

  void admitUpdate(String id) {
    requireLeader();
    Entry entry = byId(id).orElseThrow(() -> new Rejected("etcdserver: member not found"));
    if (entry.learner()) {
      throw new AssertionError("MemberUpdate of a learner, which early servers promote by it");
    }
  }

  void moveLeader(String to) {
    requireLeader();
    leader = to;
  }

  boolean isCorrupt() {
    return alarms.stream().anyMatch(alarm -> alarm.type() == StoreAlarm.Type.CORRUPT);
  }

  void disarm(StoreAlarm alarm) {
    requireLeader();
    alarms.remove(alarm);
  }

  private void requireLeader() {
    if (leader == null) {
      throw new Rejected("etcdserver: no leader");
    }
  }
}
