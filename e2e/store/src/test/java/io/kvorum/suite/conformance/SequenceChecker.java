package io.kvorum.suite.conformance;

import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.suite.docs.KnownDifferences;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;

/// Runs one sequence on etcd and on Kvorum, and decides about each of its steps.
///
/// A step that one server carries out and the other rejects leaves them with different contents. If
/// a known difference excuses it, the sequence runs again without that step, so that all others are
/// still compared. The same happens to a step that etcd does not answer.
final class SequenceChecker {

  /// What became of the steps of a sequence.
  ///
  /// @param agreed the steps to which both servers answered the same
  /// @param excused for each step that a known difference explains, the row
  /// @param unanswered the steps at which etcd died or ran out of time
  /// @param unexplained the failures; the other lists are incomplete if there is one
  record Findings(
      List<SequenceStep> agreed,
      List<KnownDifferences.Row> excused,
      List<SequenceStep> unanswered,
      List<Difference> unexplained) {

    private Findings() {
      this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }
  }

  private final KnownDifferences known;
  private final Function<List<SequenceStep>, Server.Observed> etcd;
  private final Function<List<SequenceStep>, Server.Observed> kvorum;

  SequenceChecker(
      KnownDifferences known,
      Function<List<SequenceStep>, Server.Observed> etcd,
      Function<List<SequenceStep>, Server.Observed> kvorum) {
    this.known = known;
    this.etcd = etcd;
    this.kvorum = kvorum;
  }

  Findings check(List<SequenceStep> sequence) {
    var findings = new Findings();
    var steps = new ArrayList<>(sequence);
    while (true) {
      var run = new Run(List.copyOf(steps), kvorum.apply(steps), etcd.apply(steps));
      OptionalInt leftOut = run.firstToLeaveOut(findings);
      if (leftOut.isEmpty()) {
        run.compareAll(findings);
        return findings;
      }
      steps.remove(leftOut.getAsInt());
      steps.replaceAll(SequenceChecker::withOtherPeerUrls);
    }
  }

  /// etcd rejects a member whose URLs it has seen within the same second.
  private static SequenceStep withOtherPeerUrls(SequenceStep step) {
    if (step instanceof SequenceStep.Call(String user, String method, MemberAddRequest add)) {
      MemberAddRequest.Builder other = add.toBuilder().clearPeerURLs();
      add.getPeerURLsList()
          .forEach(url -> other.addPeerURLs(url.startsWith("http") ? withUnusedPort(url) : url));
      return new SequenceStep.Call(user, method, other.build());
    }
    return step;
  }

  private static String withUnusedPort(String url) {
    URI old = URI.create(url);
    return "http://" + old.getHost() + ":" + (old.getPort() + Generator.PEER_PORTS);
  }

  /// The answers of both servers to the same steps.
  private final class Run {
    private final List<SequenceStep> steps;
    private final Server.Observed ours;
    private final Server.Observed theirs;

    Run(List<SequenceStep> steps, Server.Observed ours, Server.Observed theirs) {
      this.steps = steps;
      this.ours = ours;
      this.theirs = theirs;
    }

    /// Notes the step in the findings. Finds none if an unexplained difference comes first.
    OptionalInt firstToLeaveOut(Findings findings) {
      for (int i = 0; i < steps.size(); i++) {
        if (theirs.answers().get(i).isMissing()) {
          findings.unanswered().add(steps.get(i));
          return OptionalInt.of(i);
        }
        Optional<Difference> difference = ofAnswers(i);
        if (difference.isPresent()) {
          Optional<KnownDifferences.Row> excuse = excuse(i, difference.get());
          if (excuse.isEmpty()) {
            break;
          }
          if (ours.answers().get(i).isRejection() != theirs.answers().get(i).isRejection()) {
            findings.excused().add(excuse.get());
            return OptionalInt.of(i);
          }
        }
      }
      return OptionalInt.empty();
    }

    /// Events come last: they depend on all answers, and a server that stopped answering has none.
    void compareAll(Findings findings) {
      for (int i = 0; i < steps.size(); i++) {
        Optional<Difference> difference = ofAnswers(i);
        if (difference.isPresent() && excuse(i, difference.get()).isEmpty()) {
          findings.unexplained().add(difference.get());
          return;
        }
      }
      int watches = 0;
      for (int i = 0; i < steps.size(); i++) {
        int index = i;
        var differences = new ArrayList<>(ofAnswers(i).stream().toList());
        if (steps.get(i) instanceof SequenceStep.Watch watch) {
          Difference.ofEvents(watch, theirs.events().get(watches), ours.events().get(watches))
              .ifPresent(differences::add);
          watches++;
        }
        if (differences.isEmpty()) {
          findings.agreed().add(steps.get(i));
        }
        differences.forEach(each ->
            excuse(index, each)
                .ifPresentOrElse(findings.excused()::add, () -> findings.unexplained().add(each)));
      }
    }

    private Optional<Difference> ofAnswers(int index) {
      return Difference.ofAnswers(
          steps.get(index), theirs.answers().get(index), ours.answers().get(index));
    }

    private Optional<KnownDifferences.Row> excuse(int index, Difference difference) {
      return known.rows().stream()
          .filter(row ->
              row.explains(difference.step().toString(), difference.etcd(), difference.kvorum()))
          .filter(row -> row.onlyIf().map(each -> holds(each, index, difference)).orElse(true))
          .findFirst();
    }

    private boolean holds(KnownDifferences.Condition condition, int index, Difference difference) {
      SequenceStep step = steps.get(index);
      SequenceState state = SequenceState.after(carriedOut(0, index));
      List<SequenceStep> later = carriedOut(index + 1, theirs.answers().size());
      return switch (condition) {
        case NOT_ROOT -> !state.mayDoAll(step.user());
        case PERMISSION_LOST ->
            step instanceof SequenceStep.Watch watch
                && state.deniesAtSomePoint(watch, later)
                && difference.eventsAgreeUntilCancelled();
        case AT_COMPACT_REVISION ->
            step.request() instanceof HashKVRequest hash
                && difference.kvorum().endsWith("compact_revision: " + hash.getRevision());
        case COMPACTED_LATER ->
            later.stream().anyMatch(each -> each.request() instanceof CompactionRequest);
      };
    }

    private List<SequenceStep> carriedOut(int from, int until) {
      var done = new ArrayList<SequenceStep>();
      for (int i = from; i < until; i++) {
        if (!theirs.answers().get(i).isRejection()) {
          done.add(steps.get(i));
        }
      }
      return done;
    }
  }
}
