package io.kvorum.bench.operator;

/// What happens to a cluster in a trial, in this order.
enum Change {
  FORM("form three members", 3, 3),
  GROW("3 to 5", 5, 2),
  SHRINK("5 to 3", 3, 0),
  REPLACE("replace a lost volume", 3, 1),
  RESTART("restart all, one by one", 3, 3);

  private final String text;
  private final int members;
  private final int newPods;

  Change(String text, int members, int newPods) {
    this.text = text;
    this.members = members;
    this.newPods = newPods;
  }

  String text() {
    return text;
  }

  /// The size of the cluster afterwards.
  int members() {
    return members;
  }

  /// How many of its Pods were not there before.
  int newPods() {
    return newPods;
  }
}
