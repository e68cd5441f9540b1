package io.kvorum.localkube.api;

import io.kvorum.localkube.store.ObjectKey;

/// The object, or part of it, that a request is about.
///
/// @param subresource `status` or ""
public record ObjectRef(ResourceType type, String namespace, String name, String subresource) {

  /// In place of a subresource: the object with its status, which only this server itself writes.
  public static final String WHOLE = "*";

  ObjectKey key() {
    return new ObjectKey(type.storage(), type.namespaced() ? namespace : "", name);
  }
}
