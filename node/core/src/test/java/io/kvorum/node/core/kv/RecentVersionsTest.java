package io.kvorum.node.core.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.store.RecentVersions;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import io.kvorum.testkit.Seeds;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RecentVersionsTest {
  private static StoredVersion put(RecentVersions cache, Bytes key, long revision, int bytes) {
    var version = new StoredVersion(revision, 0, 1, 1, 0, Bytes.utf8("v".repeat(bytes)));
    cache.put(key, Rows.live(version, bytes), 8);
    return version;
  }

  @Test
  void anyView_findsItsOwnVersion_orNone() {
    Seeds.forEach(
        100,
        random -> {
          var cache = new RecentVersions(random.nextInt(1 << random.nextInt(1, 16)));
          var newest = new HashMap<Bytes, StoredVersion>();
          Map<Bytes, StoredVersion> earlier = Map.of();
          RecentVersions.View view = cache.view();
          int keys = random.nextInt(1, 200);
          for (int step = 1; step < 1_000; step++) {
            Bytes key = Bytes.utf8("k" + random.nextInt(keys));
            assertThat(cache.find(key)).isIn(null, newest.get(key));
            assertThat(view.find(key)).isIn(null, earlier.get(key));
            switch (random.nextInt(20)) {
              case 0 -> {
                view = cache.view();
                earlier = Map.copyOf(newest);
              }
              case 1, 2, 3 -> {
                cache.remove(key);
                newest.remove(key);
              }
              default -> newest.put(key, put(cache, key, step, 1 << random.nextInt(10)));
            }
          }
        });
  }

  @Test
  void rewrites_evictNoOtherKey() {
    var cache = new RecentVersions(4_096);
    StoredVersion quiet = put(cache, Bytes.utf8("quiet"), 1, 100);
    for (int revision = 2; revision < 1_000; revision++) {
      StoredVersion busy = put(cache, Bytes.utf8("busy"), revision, 100);
      assertThat(cache.view().find(Bytes.utf8("busy"))).isEqualTo(busy);
    }
    assertThat(cache.find(Bytes.utf8("quiet"))).isEqualTo(quiet);
  }
}
