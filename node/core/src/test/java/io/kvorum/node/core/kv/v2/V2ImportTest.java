package io.kvorum.node.core.kv.v2;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.model.V2Node;
import io.kvorum.node.core.kv.store.KvStore;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A tree of API v2 that comes from a backup.
final class V2ImportTest {

  private static final V2Node ROOT = new V2Node("/", null, true, 0, 0, List.of(), 5_000, 0);

  private final KvStore store = new MemoryStore();
  private final KvStore.Batch batch = store.newBatch();
  private final V2Import tree = new V2Import(batch);

  private static V2Node file(String path, long expiration) {
    return new V2Node(path, "v", false, expiration, 0, List.of(), 4, 3);
  }

  @Test
  void importedTree_isWalkedAsItCame_expires_andHasNoEvents() {
    List<V2Node> nodes =
        List.of(
            ROOT,
            file("/_hidden", 0),
            new V2Node("/d\0", null, true, 9, 0, List.of(), 2, 2),
            file("/d\0/" + "long".repeat(10_000), 7));
    assertThat(nodes).allMatch(tree::maybeAdd);
    store.write(batch);

    V2View view = V2Store.view(store.latest());
    assertThat(walk(view)).isEqualTo(nodes);
    assertThat(view.hasKeys()).isTrue();
    assertThat(view.nextExpiration()).hasValue(7);
    assertThat(view.oldestEvent()).isEqualTo(5_001);
  }

  @Test
  void unwrittenTree_hasNoNodes_andAnEmptiedOneKeepsItsIndex() {
    assertThat(walk(V2Store.view(store.latest()))).isEmpty();
    assertThat(tree.maybeAdd(ROOT)).isTrue();
    store.write(batch);
    assertThat(walk(V2Store.view(store.latest()))).containsExactly(ROOT);
    assertThat(V2Store.view(store.latest()).hasKeys()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/", "c", "/c/", "/c//d", "/a", "/b"})
  void malformedOrUnorderedPath_isRejected(String path) {
    assertThat(List.of(ROOT, file("/b", 0))).allMatch(tree::maybeAdd);
    assertThat(tree.maybeAdd(file(path, 0))).isFalse();
  }

  private static List<V2Node> walk(V2View view) {
    var nodes = new ArrayList<V2Node>();
    try (V2Walk walk = view.walk()) {
      for (V2Node node = walk.next(); node != null; node = walk.next()) {
        nodes.add(node);
      }
    }
    return nodes;
  }
}
