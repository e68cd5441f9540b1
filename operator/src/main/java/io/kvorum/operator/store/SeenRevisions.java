package io.kvorum.operator.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/// The revision that each member last reported. Schedules read it here, so that it costs no call of
/// their own and is in no StoreCluster's status.
public final class SeenRevisions {

  /// Members are asked every five seconds. An older reply says nothing about the store.
  private static final Duration LIFETIME = Duration.ofSeconds(30);

  private record Seen(String clusterId, long revision) {}

  private final Cache<String, Seen> byHost =
      CacheBuilder.newBuilder().expireAfterWrite(LIFETIME).build();

  /// Notes a member's reply.
  public void note(String host, String clusterId, long revision) {
    byHost.put(host, new Seen(clusterId, revision));
  }

  /// The highest recent revision that these members reported for this cluster.
  public OptionalLong highest(String clusterId, List<String> hosts) {
    return byHost.getAllPresent(hosts).values().stream()
        .filter(seen -> seen.clusterId().equals(clusterId))
        .mapToLong(Seen::revision)
        .max();
  }
}
