package io.kvorum.suite.walkthroughs;

/// The program that acts as `etcdctl` in a walkthrough. Both print the same output.
enum CtlProgram {
  ETCDCTL,
  KVORUM;

  CtlProgram other() {
    return this == ETCDCTL ? KVORUM : ETCDCTL;
  }
}
