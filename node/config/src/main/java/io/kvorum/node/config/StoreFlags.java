package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.noEffect;
import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.STORE;
import static io.kvorum.node.config.FlagGroup.UNSAFE;
import static io.kvorum.node.config.FlagGroup.V2_PROXY;
import static io.kvorum.node.config.ValueType.SWITCH;
import static io.kvorum.node.config.ValueType.choice;
import static io.kvorum.node.config.ValueType.duration;
import static io.kvorum.node.config.ValueType.whole;

import java.time.Duration;
import java.util.List;

/// The flags that tune the store, and etcd flags that a member rejects.
final class StoreFlags {

  private static final String OWN_COMPACTION = "compaction adapts its pace to the load";

  static final Flag<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL =
      works(
          "watch-progress-notify-interval",
          STORE,
          ValueType.positiveDuration(),
          "10m",
          "Interval between progress notifications for idle watches that ask for them.");
  static final Flag<Long> SNAPSHOT_CATCHUP_ENTRIES =
      works(
          "snapshot-catchup-entries",
          STORE,
          whole(0, Integer.MAX_VALUE),
          "5000",
          "Number of applied entries kept in the log so that slow followers can catch up.");

  static final Flag<Long> MEMORY_REQUEST_BYTES =
      works(
          "memory-request-bytes",
          STORE,
          whole(0, Long.MAX_VALUE),
          "0",
          "Memory that is reserved for the member, such as its Pod's request. It sizes the"
              + " caches and is not a limit. 0 means 1 GiB, or less with a small heap.");

  static final Flag<Duration> WARM_UP =
      works(
          "warm-up",
          STORE,
          duration(Duration.ZERO),
          "0s",
          "Longest time after a start in which the member warms up on a scratch store, so that its"
              + " code gets compiled. It does so only while warm members answer 250 calls a second or more. It votes and serves meanwhile, but fails /readyz while another member leads.");

  static final Flag<Duration> CORRUPT_CHECK_TIME =
      works(
          "corrupt-check-time",
          STORE,
          duration(Duration.ZERO),
          "0s",
          "Interval between periodic corruption checks, which compare the members'"
              + " data. 0 disables them; the checks of --feature-gates still run.");

  static final Flag<String> PROXY =
      works(
          "proxy",
          V2_PROXY,
          choice("off", "readonly", "on"),
          "off",
          "Run as an HTTP proxy instead of a member, for the cluster that"
              + " --initial-cluster or --discovery names: off, on or readonly.");
  static final Flag<Long> PROXY_FAILURE_WAIT =
      proxyMillis(
          "proxy-failure-wait",
          "5000",
          "Time for which the proxy skips a failed member, in milliseconds.");
  static final Flag<Long> PROXY_REFRESH_INTERVAL =
      works(
          "proxy-refresh-interval",
          V2_PROXY,
          whole(1, Integer.MAX_VALUE),
          "30000",
          "Interval at which the proxy refreshes the member list, in milliseconds.");
  static final Flag<Long> PROXY_DIAL_TIMEOUT =
      proxyMillis(
          "proxy-dial-timeout",
          "1000",
          "Timeout for the proxy to connect to a member, in milliseconds.");
  static final Flag<Long> PROXY_READ_TIMEOUT =
      proxyMillis(
          "proxy-read-timeout",
          "0",
          "Timeout for a member to start its response to the proxy, in milliseconds."
              + " 0 means no timeout.");

  static final Flag<Boolean> FORCE_NEW_CLUSTER =
      works(
          "force-new-cluster",
          UNSAFE,
          SWITCH,
          "false",
          "Restart as a one-member cluster with all data, after the other members are"
              + " permanently lost. Ignored while one of them still responds.");

  static final List<Flag<?>> ALL =
      List.of(
          CORRUPT_CHECK_TIME,
          noEffect(
              "compact-hash-check-time",
              STORE,
              duration(Duration.ZERO),
              "1m",
              "the members compare hashes after a compaction, not on a timer; see"
                  + " --feature-gates"),
          noEffect(
              "compaction-batch-limit", STORE, whole(0, Integer.MAX_VALUE), "1000", OWN_COMPACTION),
          noEffect(
              "compaction-sleep-interval", STORE, duration(Duration.ZERO), "10ms", OWN_COMPACTION),
          WATCH_PROGRESS_NOTIFY_INTERVAL,
          noEffect(
              "bootstrap-defrag-threshold-megabytes",
              STORE,
              whole(0, Integer.MAX_VALUE),
              "0",
              "the state database frees space automatically"),
          noEffect(
              "downgrade-check-time",
              STORE,
              duration(Duration.ZERO),
              "5s",
              "this release has no downgrade job"),
          SNAPSHOT_CATCHUP_ENTRIES,
          MEMORY_REQUEST_BYTES,
          WARM_UP,
          PROXY,
          PROXY_FAILURE_WAIT,
          PROXY_REFRESH_INTERVAL,
          PROXY_DIAL_TIMEOUT,
          noEffect(
              "proxy-write-timeout",
              V2_PROXY,
              whole(0, Integer.MAX_VALUE),
              "5000",
              "the proxy sends each request in one piece"),
          PROXY_READ_TIMEOUT,
          FORCE_NEW_CLUSTER,
          noEffect(
              "unsafe-no-fsync",
              UNSAFE,
              SWITCH,
              "false",
              "every acknowledged write is synced; there is no way to turn that off"));

  private StoreFlags() {}

  private static Flag<Long> proxyMillis(String name, String defaultText, String help) {
    return works(name, V2_PROXY, whole(0, Integer.MAX_VALUE), defaultText, help);
  }
}
