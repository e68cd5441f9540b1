package io.kvorum.node.ctl.v2;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.net.json.JsonTrees;
import java.util.List;

/// A member in API v2. Its ID is hexadecimal.
record V2Member(String id, String name, List<String> peerUrls, List<String> clientUrls) {

  V2Member {
    peerUrls = List.copyOf(peerUrls);
    clientUrls = List.copyOf(clientUrls);
  }

  static V2Member of(JsonNode json) {
    return new V2Member(
        JsonTrees.text(json, "id"),
        JsonTrees.text(json, "name"),
        JsonTrees.texts(json, "peerURLs"),
        JsonTrees.texts(json, "clientURLs"));
  }
}
