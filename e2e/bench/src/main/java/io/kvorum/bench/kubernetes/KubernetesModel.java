package io.kvorum.bench.kubernetes;

/// The rates, sizes and limits of the modelled cluster. The page `docs/use/kubernetes-load.md`
/// explains them.
final class KubernetesModel {

  static final int API_SERVERS = 3;

  /// API servers queue what exceeds their limit of requests in flight.
  static final int MAX_OPEN_REQUESTS = API_SERVERS * 1_000;

  static final int LEASE_BYTES = 500;
  static final int NODE_BYTES = 5_000;
  static final int POD_BYTES = 3_000;
  static final int EVENT_BYTES = 600;

  /// With its Lease and its Node, a node has eight objects: a million at 130,000 nodes.
  static final int PODS_PER_NODE = 6;

  static final int NAMESPACES = 100;

  static final double LEASE_RENEWAL_SECONDS = 10;

  /// A kubelet reports an unchanged status this often.
  static final double NODE_STATUS_SECONDS = 300;

  /// Each node has one Pod replaced this often: 1,000 Pods a second at 130,000 nodes.
  static final double POD_REPLACEMENT_SECONDS = 130;

  /// The time between two writes of one Pod while it starts or ends.
  static final double POD_STEP_SECONDS = 2;

  /// The binding, and the statuses "creating" and "running".
  static final int UPDATES_OF_NEW_POD = 3;

  /// The API server reads a Pod before it marks it for deletion, and again before it deletes it.
  static final int READS_PER_POD = 2;

  /// Scheduled, Pulled, Created, Started and Killing.
  static final int EVENTS_PER_POD = 5;

  /// Events live for an hour. They share a lease for a minute, or until it has 1,000 of them.
  static final long EVENT_TTL_SECONDS = 3_600;

  static final long LEASE_REUSE_SECONDS = 60;
  static final int EVENTS_PER_LEASE = 1_000;

  /// The Pods of each namespace are listed this often.
  static final double LIST_SECONDS = 300;

  static final int PAGE_OBJECTS = 500;

  /// A watch cache fills itself with pages of this size.
  static final int CACHE_PAGE_OBJECTS = 10_000;

  /// A watch cache asks this often while consistent reads wait for it.
  static final double PROGRESS_REQUEST_SECONDS = 0.1;

  static final double COMPACTION_SECONDS = 300;

  /// A write that takes this long is missed, and no watch may lag more.
  static final long LIMIT_NANOS = 1_000_000_000;

  static final double MAX_MISSED_SHARE = 0.01;

  private KubernetesModel() {}

  static double eventsPerSecond(int nodes) {
    return nodes * EVENTS_PER_POD / POD_REPLACEMENT_SECONDS;
  }
}
