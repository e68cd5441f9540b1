package io.kvorum.suite.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.suite.docs.KnownDifferences;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Servers that lie show that each excuse holds only where it has a reason.
final class SequenceCheckerTest {

  private static final String PUT = "KV/Put key: \"a\"";
  private static final String OTHER_PUT = "KV/Put key: \"b\"";
  private static final String OPEN_ENDED =
      "KV/Txn success { request_delete_range { key: \"a\" range_end: \"\\000\" } }";
  private static final String WATCH = "as:u watch key: \"a\"";
  private static final String REVOKE = "as:root Auth/UserRevokeRole name: \"u\" role: \"r\"";

  /// The user `u` may read and write from `a` up to `c`, by two permissions.
  private static final String USERS =
      """
      Auth/UserAdd name: "u"
      Auth/UserGrantRole user: "u" role: "r"
      Auth/RoleGrantPermission name: "r" perm { permType: READWRITE key: "a" range_end: "b" }
      Auth/RoleGrantPermission name: "r" perm { permType: READWRITE key: "b" range_end: "c" }
      Auth/AuthEnable\
      """;

  private static final String DUPLICATE =
      "INVALID_ARGUMENT: etcdserver: duplicate key given in txn request";
  private static final String DENIED = "PERMISSION_DENIED: etcdserver: permission denied";
  private static final String NO_USER = "INVALID_ARGUMENT: etcdserver: user name is empty";
  private static final String DIED = "UNAVAILABLE: io exception";
  private static final String TIMED_OUT = "UNAVAILABLE: etcdserver: request timed out";
  private static final String EVENT = "kv { key: \"a\" }";
  private static final String CANCELLED =
      "UNAVAILABLE: kvorum: the watch's user may no longer read its keys";
  private static final String COMPACTED = "canceled: true compact_revision: 2";

  private static final Fake HONEST = new Fake(Map.of(), List.of(EVENT));

  /// Carries out every step but those that it has an error for. Each watch gets the events.
  private record Fake(Map<String, String> errors, List<String> events) {

    static Fake rejecting(String step, String error) {
      return new Fake(Map.of(step, error), List.of(EVENT));
    }

    static Fake sending(String... events) {
      return new Fake(Map.of(), List.of(events));
    }

    Server.Observed run(List<SequenceStep> steps) {
      var done = PutResponse.newBuilder().setHeader(ResponseHeader.getDefaultInstance()).build();
      var answers = new ArrayList<Server.Answer>();
      for (SequenceStep step : steps) {
        String error = errors.getOrDefault(step.toString(), "");
        answers.add(new Server.Answer(error.isEmpty() ? done : null, error));
        if (answers.getLast().isMissing()) {
          return new Server.Observed(answers, List.of());
        }
      }
      return new Server.Observed(answers, steps.stream().map(_ -> events).toList());
    }
  }

  private static SequenceChecker.Findings check(Fake etcd, Fake kvorum, String... steps)
      throws IOException {
    return new SequenceChecker(KnownDifferences.read(), etcd::run, kvorum::run)
        .check(SequenceStep.parseAll(String.join("\n", steps)));
  }

  private static void assertCaught(Fake kvorum, String... steps) throws IOException {
    assertThat(check(HONEST, kvorum, steps).unexplained()).hasSize(1);
  }

  private static void assertExcused(Fake kvorum, String... steps) throws IOException {
    SequenceChecker.Findings findings = check(HONEST, kvorum, steps);
    assertThat(findings.unexplained()).isEmpty();
    assertThat(findings.excused()).hasSize(1);
  }

  @Test
  void demandForAUser_needsAuthentication() throws IOException {
    String empty = "KV/Txn ";
    assertCaught(Fake.rejecting(empty, NO_USER), empty);
    assertExcused(Fake.rejecting(empty, NO_USER), USERS, empty);
  }

  @Test
  void cancelledWatch_needsALostPermission_andTheRightEventsBefore() throws IOException {
    assertCaught(Fake.sending(EVENT, CANCELLED), WATCH);
    assertCaught(Fake.sending(EVENT, CANCELLED), USERS, WATCH);
    assertExcused(Fake.sending(EVENT, CANCELLED), USERS, WATCH, REVOKE);
    assertExcused(Fake.sending(CANCELLED), WATCH, USERS);
    assertCaught(Fake.sending("kv { key: \"b\" }", CANCELLED), USERS, WATCH, REVOKE);
  }

  @Test
  void eventsOfCompactedHistory_needALaterCompaction() throws IOException {
    String watch = "watch key: \"a\" start_revision: 1";
    String compact = "KV/Compact revision: 2";
    assertThat(check(Fake.sending(COMPACTED), HONEST, compact, watch).unexplained()).hasSize(1);
    assertThat(check(Fake.sending(COMPACTED), HONEST, watch, compact).unexplained()).isEmpty();
  }

  @Test
  void excusedRejection_hidesNeitherLaterStepsNorEarlierWatches() throws IOException {
    var rejectsMore = new Fake(Map.of(OPEN_ENDED, DUPLICATE, OTHER_PUT, DENIED), List.of());
    assertCaught(rejectsMore, OPEN_ENDED, OTHER_PUT);
    var losesEvents = new Fake(Map.of(OPEN_ENDED, DUPLICATE), List.of());
    assertCaught(losesEvents, WATCH, OPEN_ENDED);
  }

  @Test
  void excusedStep_coversNothing() throws IOException {
    var coverage = new Coverage();
    check(HONEST, Fake.rejecting(OPEN_ENDED, DUPLICATE), OTHER_PUT, "KV/Txn ", OPEN_ENDED)
        .agreed()
        .forEach(coverage::add);
    assertThat(coverage.missing()).contains("TxnRequest.success").doesNotContain("PutRequest.key");
  }

  @Test
  void stepThatEtcdDoesNotAnswer_isCounted_andHidesNoOther() throws IOException {
    for (String silence : List.of(DIED, TIMED_OUT)) {
      SequenceChecker.Findings findings =
          check(Fake.rejecting(PUT, silence), Fake.rejecting(OTHER_PUT, DENIED), PUT, OTHER_PUT);
      assertThat(findings.unanswered()).containsExactly(SequenceStep.parse(PUT));
      assertThat(findings.unexplained()).hasSize(1);
      assertCaught(Fake.rejecting(PUT, silence), WATCH, PUT, OTHER_PUT);
    }
  }

  @Test
  void manyExcuses_areTooMany() throws IOException {
    var counts = new ExemptionCounts();
    counts.add(check(HONEST, HONEST, PUT));
    assertThat(counts.excess()).isEmpty();
    counts.add(check(HONEST, Fake.rejecting(OPEN_ENDED, DUPLICATE), OPEN_ENDED));
    counts.add(check(Fake.rejecting(PUT, DIED), HONEST, PUT));
    assertThat(counts.excess())
        .containsExactly(
            "known differences excuse 1 of 3 steps", "etcd did not answer 1 of 3 steps");
  }
}
