package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.apply.ResponseBudgets;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.core.replica.RequestIds;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.api.Readers;
import io.kvorum.node.server.api.admission.WriteAdmission;
import io.kvorum.node.server.api.kv.KvService;
import io.kvorum.node.server.api.kv.Listings;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.testkit.Await;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Calls that find the pool full. The test plays Raft.
final class WaitingKvCallsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final int VALUE_BYTES = 100_000;

  private final MemoryStore store = new MemoryStore();
  private final KvStateMachine kv = KvStateMachine.open(store);
  private final ClientMemory memory = new ClientMemory(Machine.ofProcess(), 4 << 20);
  private final Permit others = memory.own().permit();
  private final Readers readers = new Readers("test-", 1);
  private final List<Request.Proposal> proposed = new ArrayList<>();
  private final List<ReadView> views = new CopyOnWriteArrayList<>();
  private final Backend member =
      (Backend)
          Proxy.newProxyInstance(
              Backend.class.getClassLoader(),
              new Class<?>[] {Backend.class},
              (_, method, arguments) ->
                  switch (method.getName()) {
                    case "accounts" -> Accounts.read(new MemoryStore().latest());
                    case "retainView" -> {
                      views.add(kv.view());
                      yield views.getLast();
                    }
                    case "header" ->
                        ResponseHeader.newBuilder().setRevision((long) arguments[0]).build();
                    case "counters" -> new MemberCounters();
                    case "pageCounts" -> new PageCounts();
                    case "slowReaders", "diskReaders" -> readers;
                    case "submit" -> proposed.add((Request.Proposal) arguments[0]);
                    case "memory" -> memory;
                    default -> throw new UnsupportedOperationException(method.getName());
                  });
  private final KvService service =
      new KvService(
          member,
          WriteAdmissionTest.leader(),
          new WriteAdmission(
              member,
              WriteAdmissionTest.leader(),
              new RequestIds(1),
              1 << 20,
              new WriteAdmissionTest.AmpleSpace(),
              () -> false),
          new Listings(new PageCounts(), memory),
          128,
          false,
          (_, _) -> {});

  @BeforeEach
  void fill() {
    fillKey();
    others.forceAcquire(memory.capacity());
  }

  private void fillKey() {
    apply(Command.Put.of(Bytes.utf8("k"), Bytes.wrap(new byte[VALUE_BYTES])));
  }

  @AfterEach
  void close() {
    readers.close();
  }

  @Test
  void lateResponse_outlastsACompaction() {
    Client<PutResponse> client = swap();
    apply(new Command.Compact(3));
    others.close();

    assertThat(client.response)
        .isCompletedWithValueMatching(put -> put.getPrevKv().getValue().size() == VALUE_BYTES);
    assertThat(views).noneMatch(ReadView::maybeRetain);
  }

  @Test
  void cancelledLateResponse_holdsNothing() {
    swap().cancel();

    assertThat(memory.usage().waiting()).isZero();
    assertThat(views).noneMatch(ReadView::maybeRetain);
  }

  @Test
  void writeThatIsCancelledBeforeItsAnswer_holdsNothing() {
    Client<PutResponse> client = put(0);
    Runnable answer = applyProposed();
    client.cancel();
    answer.run();

    assertThat(memory.usage().waiting()).isZero();
    assertThat(views).noneMatch(ReadView::maybeRetain);
  }

  @Test
  void responseOfACancelledWrite_isCountedUntilItIsDropped() {
    others.close();
    Client<PutResponse> client = put(0);
    Runnable answer = applyProposed();
    client.cancel();
    assertThat(memory.usage().reserved()).isGreaterThan(VALUE_BYTES);

    answer.run();

    assertThat(memory.usage().reserved()).isZero();
  }

  @Test
  void writeThatIsCancelledBeforeItIsApplied_reservesNothing() {
    others.close();
    put(0).cancel();
    Runnable answer = applyProposed();
    assertThat(memory.usage().reserved()).isZero();

    answer.run();

    assertThat(views).noneMatch(ReadView::maybeRetain);
  }

  @Test
  void deletion_isApplied_andThenWaitsForMemory() {
    var client = new Client<DeleteRangeResponse>();
    var request =
        DeleteRangeRequest.newBuilder().setKey(KEY).setRangeEnd(KEY.concat(KEY)).setPrevKv(true);
    inCall(() -> service.deleteRange(request.build(), client));
    applyProposed().run();
    Await.until("the response waits", Duration.ofMinutes(2), () -> memory.usage().waiting() == 1);
    others.close();

    assertThat(client.response)
        .succeedsWithin(Duration.ofMinutes(2))
        .matches(done -> done.getPrevKvs(0).getValue().size() == VALUE_BYTES);
  }

  @Test
  void responseOfItsRequestsSize_doesNotWait() {
    Client<PutResponse> client = put(VALUE_BYTES);
    applyProposed().run();

    assertThat(client.response)
        .isCompletedWithValueMatching(put -> put.getPrevKv().getValue().size() == VALUE_BYTES);
  }

  @Test
  void responseThatWaitsForItsLoop_countsAgainstTheNext() {
    others.shrinkTo(memory.capacity() - VALUE_BYTES * 3 / 2);
    Client<PutResponse> first = put(0);
    Runnable answerFirst = applyProposed();
    fillKey();
    Client<PutResponse> second = put(0);
    applyProposed().run();
    assertThat(second.response).isNotDone();

    answerFirst.run();
    others.close();

    assertThat(List.of(first.response, second.response))
        .allSatisfy(each ->
            assertThat(each)
                .isCompletedWithValueMatching(
                    put -> put.getPrevKv().getValue().size() == VALUE_BYTES));
    assertThat(memory.usage().reserved()).isZero();
  }

  @Test
  void responseThatItsOwnBatchHasCompacted_saysThatTheWriteWasApplied() {
    Client<PutResponse> client = put(0);
    applyProposed(new Command.Compact(3)).run();

    assertThat(client.response.exceptionNow()).hasMessageContaining("the request was applied");
    assertThat(views).noneMatch(ReadView::maybeRetain);
  }

  /// On the event loop, on a reader, and in a dry run.
  @Test
  void readThatBreaksAnInvariant_endsOnlyItsCall() {
    others.close();
    fillKey();
    KvStore.Batch batch = store.newBatch();
    batch.delete(KvStore.Space.HISTORY, Rows.historyKey(2, 0));
    store.write(batch);
    var lost = RangeRequest.newBuilder().setKey(KEY).setRevision(2).setSerializable(true);
    for (int reads : List.of(1, 100)) {
      var client = new Client<TxnResponse>();
      inCall(() -> service.txn(reading(lost, reads).build(), client));
      assertFailsToRead(client);
    }
    TxnRequest.Builder writing = reading(lost.setRangeEnd(KEY.concat(KEY)), 5);
    writing.addSuccessBuilder().getRequestPutBuilder().setKey(KEY);
    var client = new Client<TxnResponse>();
    inCall(() -> service.txn(writing.build(), client));

    assertFailsToRead(client);
    assertThat(proposed).isEmpty();
    Await.until(
        "all views are released",
        Duration.ofMinutes(2),
        () -> views.stream().noneMatch(WaitingKvCallsTest::isRetained));
  }

  private static boolean isRetained(ReadView view) {
    boolean isRetained = view.maybeRetain();
    if (isRetained) {
      view.close();
    }
    return isRetained;
  }

  private static TxnRequest.Builder reading(RangeRequest.Builder range, int times) {
    var read = RequestOp.newBuilder().setRequestRange(range).build();
    return TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(times, read));
  }

  private static void assertFailsToRead(Client<?> client) {
    assertThat(client.response)
        .failsWithin(Duration.ofMinutes(2))
        .withThrowableThat()
        .withMessageContaining("INTERNAL: kvorum: this member has failed to read");
  }

  private Client<PutResponse> swap() {
    Client<PutResponse> client = put(0);
    applyProposed().run();
    assertThat(client.response).isNotDone();
    return client;
  }

  private Client<PutResponse> put(int valueBytes) {
    var client = new Client<PutResponse>();
    var request =
        PutRequest.newBuilder()
            .setKey(KEY)
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .setPrevKv(true);
    inCall(() -> service.put(request.build(), client));
    return client;
  }

  /// Applies the oldest proposal in one batch with these commands, and returns what answers it.
  private Runnable applyProposed(Command... following) {
    Request.Proposal proposal = proposed.removeFirst();
    var call = (PendingCall) proposal.caller();
    Outcome outcome = apply(proposal.command(), _ -> call.beginResponse());
    for (Command command : following) {
      apply(command);
    }
    if (outcome instanceof Outcome.ResponseOmitted) {
      call.responseOmitted();
    }
    return () -> call.answered(new Answer.Applied(outcome));
  }

  private void inCall(Runnable handler) {
    CallScope.withoutCancellation(memory.own()).context().run(handler);
  }

  private void apply(Command command) {
    var _ = apply(CommandCodec.encode(1, command), ResponseBudgets.NONE);
  }

  private Outcome apply(byte[] entry, ResponseBudgets budgets) {
    AppliedBatch applied =
        kv.apply(List.of(new Committed.CommandEntry(kv.appliedIndex() + 1, 1, entry)), budgets);
    applied.view().close();
    return applied.outcomes().getFirst();
  }

  private static final class Client<T> extends ServerCallStreamObserver<T> {
    final CompletableFuture<T> response = new CompletableFuture<>();
    private Runnable onCancel = () -> {};
    private boolean isCancelled;

    void cancel() {
      isCancelled = true;
      onCancel.run();
    }

    @Override
    public void onNext(T value) {
      response.complete(value);
    }

    @Override
    public void onError(Throwable failure) {
      response.completeExceptionally(failure);
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {
      onCancel = handler;
    }

    @Override
    public boolean isCancelled() {
      return isCancelled;
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void onCompleted() {}

    @Override
    public void request(int messages) {}

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public void setMessageCompression(boolean enabled) {}

    @Override
    public void disableAutoInboundFlowControl() {}
  }
}
