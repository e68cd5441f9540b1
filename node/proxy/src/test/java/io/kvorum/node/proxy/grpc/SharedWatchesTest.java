package io.kvorum.node.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proxy.grpc.ScriptedUpstream.WatchTalk;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Where watches stand that share one on a member: when the member is lost, history is gone, or a
/// revision comes in parts.
@Timeout(600)
final class SharedWatchesTest {

  private static final Status LOST = Status.UNAVAILABLE.withDescription("the member stops");

  private static WatchCreateRequest.Builder watchOf(String key) {
    return WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
  }

  /// The next stream on the member, with its first watch created at a revision.
  private static WatchTalk created(ScriptedUpstream member, long revision) {
    WatchTalk talk = member.nextWatches();
    talk.nextCreate();
    talk.created(0, revision);
    return talk;
  }

  /// The same for a watch that must begin at a revision.
  private static WatchTalk createdFrom(ScriptedUpstream member, long start, long revision) {
    WatchTalk talk = member.nextWatches();
    assertThat(talk.nextCreate().getStartRevision()).isEqualTo(start);
    talk.created(0, revision);
    return talk;
  }

  /// Opens a watch of a key from a revision on, and the one that it shares: the stream of that.
  private static WatchTalk opened(
      ScriptedUpstream member, ProxyFixture.Watching client, String key, long revision) {
    client.watch(watchOf(key));
    WatchTalk ownStream = created(member, revision);
    assertThat(client.next().getCreated()).isTrue();
    WatchTalk shared = createdFrom(member, revision + 1, revision);
    ownStream.awaitLeft();
    return shared;
  }

  /// Opens another one that shares it, at a later revision.
  private static void joined(
      ScriptedUpstream member, ProxyFixture.Watching client, String key, long revision) {
    client.watch(watchOf(key));
    WatchTalk ownStream = created(member, revision);
    assertThat(client.next().getCreated()).isTrue();
    ownStream.awaitLeft();
  }

  @Test
  void watchBeyondTheMemory_isRejectedInTurn_untilAnotherEnds() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      var large = watchOf("k".repeat(1 << 20)).setStartRevision(1);
      client.watch(large);
      client.watch(large);
      created(member, 5_000);
      assertThat(client.next().getCanceled()).isFalse();
      assertThat(client.next().getCancelReason()).contains("too many watchers");

      client.cancel(0);
      assertThat(client.next().getCanceled()).isTrue();
      client.watch(large);
      created(member, 5_000);
      assertThat(client.next().getCanceled()).isFalse();
    }
  }

  @Test
  void unknownFields_areNotKept() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      var unknown = UnknownFieldSet.newBuilder().mergeVarintField(100, 1).build();
      proxy.new Watching().watch(watchOf("k").setUnknownFields(unknown));
      assertThat(member.nextWatches().nextCreate()).isEqualTo(watchOf("k").build());
    }
  }

  @Test
  void revisionBeyondWhatWatchesLeave_endsOnlyTheWatchesThatNeedIt() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      WatchTalk shared = opened(member, client, "k", 10);
      shared.large(0, 11, 4_000_000, false);
      assertThat(client.next().getEventsCount()).isOne();
      joined(member, proxy.new Watching(), "k", 12);
      client.watch(watchOf("k".repeat(1 << 20)).setStartRevision(1));
      created(member, 5_000);
      assertThat(client.next().getCanceled()).isFalse();

      shared.large(0, 12, 4_000_000, false);
      assertThat(client.next().getCancelReason()).contains("revision 12 has more events");
      createdFrom(member, 13, 12);
    }
  }

  @Test
  void responseBeyondTheLimit_movesSharedWatchesToTheirOwnStreams() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      opened(member, client, "k", 10).end(Status.RESOURCE_EXHAUSTED);
      createdFrom(member, 11, 11).end(Status.RESOURCE_EXHAUSTED);
      assertThat(client.awaitEnd().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }
  }

  @Test
  void stalledClient_leavesNothingOnTheMember_andResumesWithoutAGap() throws Exception {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      var slow = WatchGrpc.newBlockingV2Stub(proxy.channel()).watch();
      slow.write(
          WatchRequest.newBuilder().setCreateRequest(watchOf("k").setStartRevision(1)).build());
      WatchTalk ownStream = created(member, 5_000);
      for (int revision = 1; revision <= 12; revision++) {
        ownStream.large(0, revision, 2 << 20, false);
      }
      Await.until(
          "the stream is closed",
          Duration.ofMinutes(1),
          () -> {
            proxy.skip(Duration.ofSeconds(5));
            return ownStream.isLeft();
          });
      assertThat(slow.read().getCreated()).isTrue();
      var resumed =
          CompletableFuture.runAsync(() -> {
            WatchTalk again = member.nextWatches();
            long start = again.nextCreate().getStartRevision();
            again.created(0, 5_000);
            LongStream.rangeClosed(start, 12).forEach(revision -> again.event(0, revision, 5_000));
          });
      for (int revision = 1; revision <= 12; revision++) {
        assertThat(slow.read().getEvents(0).getKv().getModRevision()).isEqualTo(revision);
      }
      resumed.join();
    }
  }

  // ---- History that is gone

  /// The revisions before that event may be compacted.
  @Test
  void idleWatchThatFallsBehind_resumesAtTheEventThatItMissed() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      WatchTalk shared = opened(member, client, "k", 10);
      joined(member, client, "k", 10);
      shared.large(0, 500, 3 << 20, true);
      createdFrom(member, 500, 500);
    }
  }

  @Test
  void compaction_endsTheWatchesThatNeedWhatIsGone_andNoOthers() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching old = proxy.new Watching();
      ProxyFixture.Watching fresh = proxy.new Watching();
      WatchTalk first = opened(member, old, "k", 10);
      joined(member, fresh, "k", 100);

      first.end(LOST);
      WatchTalk second = createdFrom(member, 11, 120);
      second.compacted(0, 50);

      WatchResponse told = old.next();
      assertThat(told.getCanceled()).isTrue();
      assertThat(told.getCompactRevision()).isEqualTo(50);
      second.awaitLeft();
      WatchTalk ownStream = createdFrom(member, 101, 120);
      WatchTalk third = createdFrom(member, 101, 120);
      ownStream.awaitLeft();
      third.event(0, 110, 120);
      assertThat(fresh.next().getEvents(0).getKv().getModRevision()).isEqualTo(110);
      assertThat(fresh.hasEnded()).isFalse();
    }
  }

  @Test
  void anotherMember_isAskedForWhatSomebodyLacks() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching old = proxy.new Watching();
      ProxyFixture.Watching fresh = proxy.new Watching();
      WatchTalk first = opened(member, old, "k", 10);
      joined(member, fresh, "k", 100);
      old.cancel(0);
      assertThat(old.next().getCanceled()).isTrue();

      first.end(LOST);
      assertThat(member.nextWatches().nextCreate().getStartRevision()).isEqualTo(101);
    }
  }

  /// What a watch was told when it was opened says little once the store has moved on.
  @Test
  void watchThatIsFarBehind_opensNothingToShare_howeverLongItHasBeenOpen() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      client.watch(watchOf("k").setStartRevision(1));
      WatchTalk ownStream = created(member, 5_000);
      ownStream.event(0, 4_500, 100_000);
      ownStream.event(0, 99_500, 100_000);
      assertThat(member.nextWatches().nextCreate().getStartRevision()).isEqualTo(99_501);
    }
  }

  // ---- Parts of a revision

  @Test
  void revisionInParts_endsWithoutEvents_andIsComplete() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      client.watch(watchOf("k").setFragment(true));
      WatchTalk ownStream = created(member, 10);
      assertThat(client.next().getCreated()).isTrue();
      WatchTalk first = created(member, 10);
      ownStream.awaitLeft();

      first.part(0, 11);
      first.nothing(0, 11);
      assertThat(client.next().getFragment()).isTrue();
      WatchResponse end = client.next();
      assertThat(end.getFragment()).isFalse();
      assertThat(end.getEventsCount()).isZero();

      first.end(LOST);
      WatchTalk second = createdFrom(member, 12, 12);
      second.event(0, 12, 12);
      assertThat(client.next().getEvents(0).getKv().getModRevision()).isEqualTo(12);
      assertThat(client.hasEnded()).isFalse();
    }
  }

  @Test
  void revisionInParts_ofAWatchOnItsOwn_isCompleteAndNoMore() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      client.watch(watchOf("k").setFragment(true).setStartRevision(1));
      WatchTalk first = created(member, 5_000);
      first.part(0, 11);
      first.nothing(0, 11);
      assertThat(client.next().getCreated()).isTrue();
      assertThat(client.next().getFragment()).isTrue();
      assertThat(client.next().getFragment()).isFalse();

      first.end(LOST);
      assertThat(member.nextWatches().nextCreate().getStartRevision()).isEqualTo(12);
      assertThat(client.hasEnded()).isFalse();
    }
  }

  /// The Go client loses events if another response comes between two fragments.
  @Test
  void fragments_stayTogether() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      WatchTalk shared = opened(member, client, "k", 10);
      joined(member, client, "k", 10);

      shared.part(0, 11);
      shared.event(0, 11, 11);

      assertThat(Stream.generate(client::next).limit(4).map(WatchResponse::getWatchId))
          .containsExactly(0L, 0L, 1L, 1L);
    }
  }

  @Test
  void clientTooSlowForFragments_losesItsStream_andResumesAtItsOwnPace() throws Exception {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      var slow = WatchGrpc.newBlockingV2Stub(proxy.channel()).watch();
      slow.write(
          WatchRequest.newBuilder().setCreateRequest(watchOf("k").setFragment(true)).build());
      WatchTalk ownStream = created(member, 10);
      WatchTalk shared = created(member, 10);
      ownStream.awaitLeft();
      for (int i = 0; i < 12; i++) {
        shared.large(0, 11, 2 << 20, true);
      }
      shared.awaitLeft();
      assertThat(slow.read().getCreated()).isTrue();
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 12; i++) {
                  assertThat(slow.read().getFragment()).isTrue();
                }
              })
          .hasMessageContainingAll("UNAVAILABLE", "too slow");

      proxy.new Watching().watch(watchOf("k").setFragment(true).setStartRevision(11));
      createdFrom(member, 11, 11).event(0, 11, 11);
      createdFrom(member, 12, 11);
    }
  }

  // ---- Progress

  /// The stream that is to carry the question has only been opened.
  @Test
  void questionAboutProgress_isAskedOnceTheMemberTakesIt() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      client.askProgress();
      WatchTalk ownStream = member.nextWatches();
      ownStream.awaitProgressRequest();
      ownStream.progress(7);
      WatchResponse told = client.next();
      assertThat(told.getWatchId()).isEqualTo(-1);
      assertThat(told.getHeader().getRevision()).isEqualTo(7);
    }
  }

  /// The client would resume there, and get events from before its start.
  @Test
  void progressFromBeforeAWatchStarts_isNotTold() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      client.watch(watchOf("k").setStartRevision(9));
      WatchTalk ownStream = created(member, 5);
      WatchTalk shared = created(member, 5);
      ownStream.awaitLeft();
      assertThat(client.next().getCreated()).isTrue();
      client.askProgress();
      shared.awaitProgressRequest();
      shared.progress(7);
      shared.event(0, 9, 9);
      assertThat(client.next().getHeader().getRevision()).isEqualTo(9);
    }
  }

  @Test
  void progressThatAnEventHasPassed_goesOnlyToTheOtherWatches() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      client.watch(watchOf("far behind").setStartRevision(1));
      WatchTalk ownStream = created(member, 5_000);
      client.watch(watchOf("k"));
      ownStream.nextCreate();
      ownStream.created(1, 5_000);
      WatchTalk shared = created(member, 5_000);
      assertThat(ownStream.next().hasCancelRequest()).isTrue();
      long idle = client.next().getWatchId();
      assertThat(client.next().getCreated()).isTrue();
      client.askProgress();
      ownStream.awaitProgressRequest();
      shared.awaitProgressRequest();

      shared.event(0, 5_001, 5_001);
      shared.progress(5_001);
      ownStream.progress(5_000);
      assertThat(client.next().getEventsCount()).isOne();
      assertThat(client.next().getWatchId()).isEqualTo(idle);
    }
  }

  /// A watch moves from the shared one to the stream of its client, which a member has been asked
  /// about before: what it answers then does not hold for that watch.
  @Test
  void progressFromBeforeAWatchHasMoved_isNotTold() {
    try (var member = new ScriptedUpstream();
        var proxy = new ProxyFixture(member)) {
      ProxyFixture.Watching client = proxy.new Watching();
      client.watch(watchOf("far behind").setStartRevision(1));
      WatchTalk ownStream = created(member, 5_000);
      client.watch(watchOf("k"));
      ownStream.nextCreate();
      ownStream.created(1, 5_000);
      WatchTalk shared = created(member, 5_000);
      assertThat(ownStream.next().hasCancelRequest()).isTrue();
      assertThat(client.next().getCreated()).isTrue();
      assertThat(client.next().getCreated()).isTrue();
      client.askProgress();
      ownStream.awaitProgressRequest();
      shared.awaitProgressRequest();

      shared.compacted(0, 4_000);
      assertThat(ownStream.nextCreate().getStartRevision()).isEqualTo(5_001);
      ownStream.progress(6_000);
      ownStream.created(2, 6_000);
      WatchTalk again = created(member, 6_000);
      ownStream.alwaysAtRevision(7_000);
      again.alwaysAtRevision(7_000);
      WatchResponse told = client.next();
      assertThat(told.getWatchId()).isEqualTo(-1);
      assertThat(told.getHeader().getRevision()).isEqualTo(7_000);
    }
  }
}
