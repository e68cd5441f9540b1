package io.kvorum.crds;

/// Whether data outlives the object that it belongs to.
public enum DataPolicy implements ApiName {
  RETAIN,
  DELETE
}
