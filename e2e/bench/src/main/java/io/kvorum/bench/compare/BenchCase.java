package io.kvorum.bench.compare;

/// One block of the comparison table: a named measurement at a cluster size.
record BenchCase(int members, String name) {

  @Override
  public String toString() {
    return "%s, %d member%s".formatted(name, members, members == 1 ? "" : "s");
  }
}
