package io.kvorum.localkube.store;

import java.util.Comparator;

/// The key of an object in the store.
///
/// @param resource `pods`, or with a group `storeclusters.kvorum.io`
/// @param namespace the namespace, or "" for cluster-scoped objects
/// @param name the object's name
public record ObjectKey(String resource, String namespace, String name)
    implements Comparable<ObjectKey> {

  private static final Comparator<ObjectKey> ORDER =
      Comparator.comparing(ObjectKey::resource)
          .thenComparing(ObjectKey::namespace)
          .thenComparing(ObjectKey::name);

  @Override
  public int compareTo(ObjectKey other) {
    return ORDER.compare(this, other);
  }
}
