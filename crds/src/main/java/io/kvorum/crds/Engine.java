package io.kvorum.crds;

/// The program that the members run.
public enum Engine implements ApiName {
  KVORUM,
  ETCD
}
