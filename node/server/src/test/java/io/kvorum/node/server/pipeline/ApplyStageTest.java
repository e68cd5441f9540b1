package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.ApplyWork;
import io.kvorum.node.core.replica.Caller;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.transport.limits.Flow;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalIoHandler;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/// The Raft loop and the stage's thread take turns at applying.
final class ApplyStageTest implements StateObserver, MemberEvents {

  private static final int BATCHES = 20_000;

  private final EventLoop loop =
      new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory()).next();
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private final KvStateMachine kv = KvStateMachine.open(new MemoryStore());
  private final LatestView views = new LatestView(kv.view());
  private final SplittableRandom random = new SplittableRandom(1);
  private final ApplyStage stage =
      new ApplyStage(
          kv,
          Cluster.of(List.of()),
          new ApplyStage.Wiring(
              new RaftStage(loop, 100, done::completeExceptionally),
              views,
              _ -> {
                throw new AssertionError("no snapshot was sent");
              },
              this,
              List.of(),
              this,
              new LongAdder()),
          done::completeExceptionally);

  private long index;

  // Plain fields: the hand-over itself must make them visible.
  private long appliedOnLoop;
  private long appliedOnThread;

  @Test
  void readers_seeAllEarlierEntries_whoeverAppliedThem() throws Exception {
    stage.start();
    try {
      loop.execute(this::feed);
      done.get(5, TimeUnit.MINUTES);
    } finally {
      stage.close();
      var _ = loop.parent().shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
    assertThat(appliedOnLoop).isPositive();
    assertThat(appliedOnThread).isPositive();
    assertThat(appliedOnLoop + appliedOnThread).isEqualTo(index);
  }

  @Test
  void callers_thatTimeOutBehindAStalledThread_areAnsweredOnce() throws Exception {
    var answers = new CopyOnWriteArrayList<Answer>();
    Supplier<Caller> callers =
        () ->
            new PendingCall() {
              @Override
              protected void answered(Answer answer) {
                answers.add(answer);
              }
            };
    var put = Command.Put.of(Bytes.utf8("key"), Bytes.utf8("value"));
    var entry = new Entry(1, 1, EntryType.COMMAND, CommandCodec.encode(1, put));
    stage.accept(new ApplyWork.Entries(List.of(entry), List.of(callers.get())));
    stage.accept(new ApplyWork.Reads(List.of(callers.get())));
    // The thread has not started, so the refresh holds up what follows.
    stage.refresh(() -> {});
    loop.submit(stage::flush).get();

    stage.timeOutAll();
    stage.start();
    stage.close();
    var _ = loop.parent().shutdownGracefully(0, 0, TimeUnit.SECONDS);

    assertThat(answers).hasSize(2).hasOnlyElementsOfType(Answer.TimedOut.class);
    assertThat(stage.appliedIndex()).isEqualTo(1);
  }

  @Test
  void response_thatItsCallerHasNoMemoryFor_isOmitted() throws Exception {
    var heard = new CopyOnWriteArrayList<Object>();
    var call =
        new PendingCall() {
          @Override
          protected ResponseBudget beginResponse() {
            return _ -> false;
          }

          @Override
          protected void responseOmitted() {
            heard.add("omitted");
          }

          @Override
          protected void answered(Answer answer) {
            heard.add(answer);
          }
        };
    var swap = new Command.Put(Bytes.utf8("key"), Bytes.utf8("value"), 0, true, false, false);
    for (Caller caller : List.of(caller(1, false), call)) {
      var entry = new Entry(1, ++index, EntryType.COMMAND, CommandCodec.encode(index, swap));
      stage.accept(new ApplyWork.Entries(List.of(entry), List.of(caller)));
    }
    // Both entries wait behind the refresh, and become one batch.
    stage.refresh(() -> {});
    loop.submit(stage::flush).get();

    stage.start();
    stage.close();
    var _ = loop.parent().shutdownGracefully(0, 0, TimeUnit.SECONDS);

    assertThat(heard)
        .containsExactly("omitted", new Answer.Applied(new Outcome.ResponseOmitted(3, 2)));
  }

  /// Passes in a few writes, each with a read behind it, and goes on when the last is answered.
  private void feed() {
    try {
      for (int left = random.nextInt(4); left >= 0; left--) {
        index++;
        var put = Command.Put.of(Bytes.utf8("key"), Bytes.utf8("value"));
        var entry = new Entry(1, index, EntryType.COMMAND, CommandCodec.encode(index, put));
        stage.accept(new ApplyWork.Entries(List.of(entry), List.of(caller(index, false))));
        stage.accept(new ApplyWork.Reads(List.of(caller(index, left == 0))));
        stage.flush();
      }
      if (random.nextInt(20) == 0) {
        stage.refresh(() -> {});
      }
    } catch (RuntimeException failure) {
      done.completeExceptionally(failure);
    }
  }

  private Caller caller(long mustSee, boolean last) {
    return new PendingCall() {
      @Override
      protected void answered(Answer answer) {
        try (ReadView view = views.retain()) {
          if (view.appliedIndex() < mustSee) {
            done.completeExceptionally(new AssertionError("answered before entry " + mustSee));
          }
        }
        if (last && index < BATCHES) {
          feed();
        } else if (last) {
          done.complete(null);
        }
      }
    };
  }

  @Override
  public void applied(AppliedBatch applied) {
    if (loop.inEventLoop()) {
      appliedOnLoop += applied.outcomes().size();
    } else {
      appliedOnThread += applied.outcomes().size();
    }
  }

  @Override
  public void restored(ReadView view) {}

  @Override
  public void opened() {}

  @Override
  public void logSynced(int entries, long bytes, long nanos) {}

  @Override
  public void batchApplied(int entries, long nanos) {}

  @Override
  public void readServed(long nanos, Flow client, Supplier<String> request) {}

  @Override
  public void stopping(StopReason reason) {}
}
