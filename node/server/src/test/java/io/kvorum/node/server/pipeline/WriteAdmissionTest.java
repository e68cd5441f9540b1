package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.node.config.AuditLevel;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.AuthRejection;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.Readers;
import io.kvorum.node.server.api.UnaryCall;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.pipeline.scheduling.Allowance;
import io.kvorum.node.server.pipeline.scheduling.WriteCost;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ClientIdentity;
import io.kvorum.node.transport.rpc.Methods;
import io.kvorum.testkit.Await;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// The test plays Raft, so it is in the package that answers calls.
final class WriteAdmissionTest {
  private static final Command PUT = Command.Put.of(Bytes.utf8("k"), Bytes.utf8("v"));

  private final List<Request.Proposal> proposed = new CopyOnWriteArrayList<>();
  private final List<ApiError> errors = new ArrayList<>();
  private final List<String> audited = new ArrayList<>();
  private final AuditLog audit = new AuditLog(AuditLevel.WRITES, audited::add);
  private final MemoryStore store = new MemoryStore();
  @AutoClose private final Readers readers = new Readers("test-", 1);
  private final Backend member =
      (Backend)
          Proxy.newProxyInstance(
              Backend.class.getClassLoader(),
              new Class<?>[] {Backend.class},
              (_, method, arguments) ->
                  switch (method.getName()) {
                    case "accounts" -> Accounts.read(store.latest());
                    case "retainView" -> KvStateMachine.open(store).view();
                    case "counters" -> new MemberCounters();
                    case "memory" -> new ClientMemory(Machine.ofProcess(), 1 << 20);
                    case "slowReaders" -> readers;
                    case "submit" -> proposed.add((Request.Proposal) arguments[0]);
                    default -> throw new UnsupportedOperationException(method.getName());
                  });
  private final WriteAdmission admission =
      new WriteAdmission(
          member, leader(), new RequestIds(1), 1 << 20, new AmpleSpace(), () -> false);

  private boolean hasClientLeft;

  static final class AmpleSpace implements WriteAdmission.Space {
    @Override
    public long quotaBytes() {
      return Long.MAX_VALUE;
    }

    @Override
    public boolean mustCharge(Command command) {
      return false;
    }

    @Override
    public boolean maybeCharge(Object owner, Command command, ReadView view) {
      return true;
    }

    @Override
    public @Nullable ApiError rejection(Command command) {
      return null;
    }

    @Override
    public @Nullable ApiError rejection(long cost) {
      return null;
    }
  }

  static RaftStatus leader() {
    var raft = new RaftStatus(1, new MemberId(1), () -> Cluster.UNKNOWN);
    raft.publish(1, new MemberId(1), 0);
    return raft;
  }

  private void propose(Command command) {
    propose(CallScope.withoutCancellation(member.memory().own()), command);
  }

  private void propose(CallScope scope, Command command) {
    admission.propose(
        command,
        new UnaryCall<Void>(member, scope, null) {
          @Override
          protected void succeeded(Answer answer) {}

          @Override
          public boolean isOpen() {
            return !hasClientLeft;
          }

          @Override
          public void fail(ApiError error) {
            errors.add(error);
          }
        });
  }

  private void answerFirst(Answer answer) {
    ((PendingCall) proposed.removeFirst().caller()).answered(answer);
  }

  @Test
  void write_isProposedAgain_onlyIfRaftHadNoRoom() {
    propose(PUT);
    answerFirst(new Answer.TooManyRequests());
    assertThat(proposed).isEmpty();
    admission.tick(Allowance.UNLIMITED, 0, false);
    admission.tick(Allowance.UNLIMITED, 0, false);
    assertThat(errors).isEmpty();

    answerFirst(new Answer.TimedOut(Answer.Cause.UNKNOWN));
    admission.drain();
    assertThat(proposed).isEmpty();
    assertThat(errors).hasSize(1);
  }

  @Test
  void write_isAudited_afterItsClientHasLeft_andIfItsOutcomeIsUnknown() {
    for (Answer answer :
        List.of(
            new Answer.Applied(new Outcome.PutDone(7, null)),
            new Answer.TimedOut(Answer.Cause.LEADER_FAILED))) {
      hasClientLeft = false;
      CallScope scope = auditedScope();
      propose(scope, PUT);
      hasClientLeft = true;
      scope.audit().closed(Status.CANCELLED);
      answerFirst(answer);
    }

    assertThat(audited).hasSize(2).allMatch(line -> line.contains("\"key\":\"k\""));
    assertThat(audited.getFirst()).contains("alice", "\"result\":\"ok\",\"revision\":7");
    assertThat(audited.getLast()).contains("\"result\":\"unknown\"").doesNotContain("revision");
  }

  @Test
  void write_whoseClientLeavesWhileRaftHasNoRoom_isAuditedAsCanceled() {
    CallScope scope = auditedScope();
    propose(scope, PUT);
    hasClientLeft = true;
    scope.audit().closed(Status.CANCELLED);
    answerFirst(new Answer.TooManyRequests());
    admission.tick(Allowance.UNLIMITED, 0, false);

    assertThat(audited).singleElement().asString().contains("\"result\":\"canceled\"");
  }

  private CallScope auditedScope() {
    var client = new HttpCall.Client(new InetSocketAddress(0), false, "alice", "");
    var call = HttpCall.of("PUT", "/", Map.of(), client);
    return AuditLog.scopeOf(audit, call, Methods.Audit.WRITE, member.memory().own());
  }

  /// A dry run would fail, because the history lacks the value.
  @Test
  void heavyTransactionWithoutPermission_readsNothing_evenIfThePermissionComesFirst() {
    Bytes key = Bytes.utf8("k");
    Stream.of(
            Command.Put.of(key, Bytes.wrap(new byte[10_000])),
            PUT,
            new AuthCommand.UserAdd("root", "", true),
            new AuthCommand.GrantRole("root", "root"),
            new AuthCommand.UserAdd("u", "", true),
            new AuthCommand.Enable())
        .forEach(command -> apply(CommandCodec.encode(1, command)));
    KvStore.Batch batch = store.newBatch();
    batch.delete(KvStore.Space.HISTORY, Rows.historyKey(2, 0));
    store.write(batch);
    var operations = new ArrayList<Operation>(List.of(Command.Put.of(key, key)));
    operations.addAll(Collections.nCopies(5, RangeQuery.of(key, Bytes.utf8("l")).withRevision(2)));
    CallScope scope = CallScope.withoutCancellation(member.memory().own());
    scope.setCredentials(
        () -> new ClientIdentity.Known(new Identity("u", member.accounts().revision(), true)));

    propose(scope, new Command.Txn(List.of(), operations, List.of()));
    Await.until("it is proposed", Duration.ofMinutes(2), () -> !proposed.isEmpty());

    byte[] entry = proposed.getFirst().command();
    assertThat(apply(entry)).isEqualTo(new Outcome.Unauthorized(AuthRejection.PERMISSION_DENIED));
    apply(
        CommandCodec.encode(
            1, new Command.OnBehalf(Identity.CLUSTER, new AuthCommand.GrantRole("u", "root"))));
    assertThat(apply(entry)).isEqualTo(new Outcome.Unauthorized(AuthRejection.OLD_REVISION));
  }

  private Outcome apply(byte[] entry) {
    KvStateMachine kv = KvStateMachine.open(store);
    AppliedBatch applied =
        kv.apply(List.of(new Committed.CommandEntry(kv.appliedIndex() + 1, 1, entry)));
    applied.view().close();
    return applied.outcomes().getFirst();
  }

  @Test
  void fullStore_rejectsTheWaitingWrite_butNotTheProposedOne() {
    propose(PUT);
    admission.tick(new Allowance(0, 0, 0, 1), 0, false);
    propose(PUT);
    admission.tick(Allowance.UNLIMITED, 0, true);

    assertThat(proposed).hasSize(1);
    assertThat(errors).containsExactly(ApiError.NO_SPACE);
  }

  @Test
  void waitingWrite_isNotProposed_afterItsClientHasLeft() {
    for (int i = 0; i < 9; i++) {
      propose(new AuthCommand.RoleAdd("r" + i));
    }
    hasClientLeft = true;
    answerFirst(new Answer.NeverProposed());
    assertThat(proposed).hasSize(7);
  }

  @Test
  void waitingWrite_thatIsTimedOut_isNeverProposed() {
    admission.tick(new Allowance(0, 0, 0, 1), 0, false);
    propose(PUT);
    admission.timeOutAll();
    admission.drain();

    assertThat(proposed).isEmpty();
    assertThat(errors).containsExactly(ApiError.DEADLINE_EXCEEDED);
  }

  @Test
  void copiesInManyBranches_costNoMoreThanTheStoreHolds() {
    var kv = KvStateMachine.open(store);
    var put = Command.Put.of(Bytes.utf8("k"), Bytes.utf8("v".repeat(1_000_000)));
    var _ =
        kv.apply(
            List.of(
                new Committed.CommandEntry(
                    1, 1, CommandCodec.encode(new RequestIds(1).next(), put))));
    var copy = new Command.Put(put.key(), Bytes.utf8(""), 0, false, true, false);
    var txn = new Command.Txn(List.of(), List.of(copy), List.of());
    for (int i = 0; i < 6; i++) {
      txn = new Command.Txn(List.of(), List.of(txn), List.of(txn));
    }
    try (var view = kv.view()) {
      assertThat(WriteCost.of(txn, 0, view, true).storedBytes()).isBetween(1_000_000L, 1_100_000L);
    }
  }

  @Test
  void shortTransactionsThatCompareRanges_doNotAllEnterTheLog() {
    var all =
        new Compare(
            Bytes.utf8("a"),
            Bytes.utf8("z"),
            Compare.Target.VALUE,
            Compare.Result.EQUAL,
            0,
            Bytes.EMPTY);
    admission.tick(Allowance.UNLIMITED, 0, false);
    for (int i = 0; i < 200; i++) {
      propose(new Command.Txn(List.of(all), List.of((Command.Put) PUT), List.of()));
    }
    assertThat(proposed).hasSizeBetween(1, 6);
  }

  @Test
  void hundredsOfLocks_enterTheLogAtOnce() {
    RangeQuery owner =
        RangeQuery.of(Bytes.utf8("a"), Bytes.utf8("z"))
            .withLimit(1)
            .withSort(RangeQuery.SortOrder.ASCEND, RangeQuery.SortTarget.CREATE);
    for (int i = 0; i < 200; i++) {
      propose(new Command.Txn(List.of(), List.of((Command.Put) PUT, owner), List.of(owner)));
    }
    assertThat(proposed).hasSize(200);
  }

  @Test
  void ninthAddition_waitsForAnAnswer_andADeletionDoesNot() {
    for (int i = 0; i < 9; i++) {
      propose(new AuthCommand.RoleAdd("r" + i));
    }
    assertThat(proposed).hasSize(8);
    propose(new AuthCommand.RoleDelete("r"));
    assertThat(proposed).hasSize(9);

    answerFirst(new Answer.NeverProposed());
    assertThat(CommandCodec.decode(proposed.getLast().command()))
        .isEqualTo(new AuthCommand.RoleAdd("r8"));
  }
}
