package io.kvorum.localkube.store;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;

/// One version of one object.
///
/// @param key its key in the store
/// @param version the resourceVersion of this version
/// @param object shared, so copy it before changing it
public record VersionedObject(ObjectKey key, long version, ObjectNode object) {

  public String uid() {
    return Json.text(object, "metadata", "uid");
  }
}
