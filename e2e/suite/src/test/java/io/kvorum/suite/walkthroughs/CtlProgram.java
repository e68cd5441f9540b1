package io.kvorum.suite.walkthroughs;

/// Who is `etcdctl` in a walkthrough. Both print the same.
enum CtlProgram {
  ETCDCTL,
  KVORUM;

  CtlProgram other() {
    return this == ETCDCTL ? KVORUM : ETCDCTL;
  }
}
