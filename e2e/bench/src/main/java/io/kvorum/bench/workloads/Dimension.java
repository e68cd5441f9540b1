package io.kvorum.bench.workloads;

/// A size of a workload. Those that end at 1 are switches.
enum Dimension {
  KEYS(1, 1_000, 300_000),
  /// The bytes of a key, up to the most that a member admits.
  KEY(12, 100, 8 << 10),
  /// The bytes of the largest value.
  VALUE(0, 2_000, 1_500_000),
  /// Values are up to this many times smaller.
  SPREAD(1, 1, 100_000),
  /// The bytes of a value that is put under another prefix after each key.
  NEIGHBOUR(0, 0, 1_000_000),
  /// Operations in a transaction. With 1 there is no transaction.
  BATCH(1, 128, 10_000),
  /// Requests in flight.
  CLIENTS(1, 32, 2_000),
  /// Each has one stream of watches or renewals.
  CONNECTIONS(1, 2, 100),
  /// How often each key is overwritten, or each lease renewed.
  ROUNDS(1, 4, 5_000),
  /// How often a step reads.
  READS(1, 1_000, 1_000),
  /// Keys in a page.
  LIMIT(1, 500, 10_000),
  LEASES(1, 30, 50_000),
  WATCHERS(1, 10, 200_000),
  /// The speed of the link in each direction, which all connections share.
  MBITS(1, 10_000, 10_000),
  /// The milliseconds that the link adds to a round trip.
  DELAY(0, 4, 200),
  COMPRESSIBLE(0, 1, 1),
  /// Keys are not written in their order.
  SHUFFLED(0, 1, 1),
  /// Keys differ only at their end.
  SIMILAR(0, 1, 1),
  /// Writes and watchers ask for the previous value.
  PREVIOUS(0, 1, 1),
  SERIALIZABLE(0, 1, 1);

  /// The least value is also the default.
  final int least;

  final int ordinary;
  final int extreme;

  Dimension(int least, int ordinary, int extreme) {
    this.least = least;
    this.ordinary = ordinary;
    this.extreme = extreme;
  }
}
