package io.kvorum.node.server.api.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.transport.rpc.ClientIdentity;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A large previous value is read only for watchers that want it, and each of those gets it.
final class PreviousValuesTest {
  private static final Bytes KEY = Bytes.utf8("k");
  private static final Bytes LARGE = Bytes.wrap(new byte[100_000]);

  private final WatchHubFixture hub = new WatchHubFixture();
  private final WatchHubFixture.Client client = hub.new Client();

  @Test
  void liveWatcher_getsItWithoutARead_andOthersDoNotAskForIt() {
    hub.put("k", LARGE);
    watchPrevious(0);
    hub.new Client().watch("other", "", 0);
    hub.settle();
    hub.put("k");

    assertThat(previousSizes()).containsExactly(LARGE.length());
    assertThat(hub.reads).isZero();
    assertThat(hub.hub.wantsPrevious(Bytes.utf8("other"))).isFalse();
    hub.hub.closed(client.stream);
    hub.settle();
    assertThat(hub.hub.wantsPrevious(KEY)).isFalse();
  }

  @Test
  void watcherThatIsCreatedDuringTheBatch_getsIt() {
    hub.put("k", LARGE);
    hub.new Client().watch("k", "", 0);
    hub.settle();
    watchPrevious(3);
    hub.put("k");

    assertThat(previousSizes()).containsExactly(LARGE.length());
  }

  @Test
  void watcherThatStartsAmongTheRecentEvents_getsIt() {
    hub.put("k", LARGE);
    var stalled = hub.new Client();
    stalled.watch("k", "", 0);
    hub.settle();
    stalled.reads(false);
    hub.put("k");
    hub.settle();
    assertThat(hub.hub.eventsHeld()).isOne();
    watchPrevious(3);

    assertThat(previousSizes()).containsExactly(LARGE.length());
  }

  @Test
  void previousValueThatCannotBeRead_endsOnlyItsWatcher() {
    hub.put("k", LARGE);
    hub.put("k");
    hub.lose(2);
    watchPrevious(3);
    hub.settle();
    var other = hub.new Client();
    other.watch("other", "", 3);
    hub.put("other");
    hub.settle();

    assertThat(client.responses.getLast())
        .matches(end -> end.getCanceled() && end.getCompactRevision() == 3)
        .matches(end -> end.getCancelReason().contains("has failed to read"));
    assertThat(other.responses.getLast().getEventsCount()).isOne();
  }

  private void watchPrevious(long from) {
    var options = new Watcher.Options(KeyRange.single(KEY), false, false, true, false, false);
    hub.hub.create(
        new WatchHub.Create(client.stream, options, ClientIdentity.Known.NOBODY, 0, from));
  }

  private List<Integer> previousSizes() {
    hub.settle();
    return client.responses.stream()
        .flatMap(response -> response.getEventsList().stream())
        .map(event -> event.getPrevKv().getValue().size())
        .toList();
  }
}
