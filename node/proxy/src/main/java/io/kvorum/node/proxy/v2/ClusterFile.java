package io.kvorum.node.proxy.v2;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/// The peer URLs of the cluster that a v2 proxy serves, kept for restarts in
/// `<data-dir>/proxy/cluster` as etcd does.
public final class ClusterFile {

  private static final String PEER_URLS = "PeerURLs";

  private final Path file;

  private ClusterFile(Path file) {
    this.file = file;
  }

  /// Returns the cluster file of a data directory. It may not exist.
  public static ClusterFile in(Path dataDirectory) {
    return new ClusterFile(dataDirectory.resolve("proxy").resolve("cluster"));
  }

  public boolean exists() {
    return Files.exists(file);
  }

  /// Reads the peer URLs.
  public List<URI> read() {
    try {
      ObjectNode json = JsonTrees.parseObject(Files.readString(file));
      return JsonTrees.texts(json, PEER_URLS).stream().map(URI::create).toList();
    } catch (IOException | IllegalArgumentException e) {
      throw StartFailure.configuration(
          file
              + " is not a valid member list: delete it to discover the members again ("
              + e
              + ")");
    }
  }

  void write(List<URI> peerUrls) {
    ObjectNode json = JsonTrees.newObject();
    peerUrls.stream().map(URI::toString).forEach(json.putArray(PEER_URLS)::add);
    Path temporary = file.resolveSibling("cluster.bak");
    try {
      Files.createDirectories(file.resolveSibling(""));
      Files.writeString(temporary, JsonTrees.write(json));
      Files.move(
          temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw StartFailure.configuration("cannot write " + file + ": " + e);
    }
  }
}
