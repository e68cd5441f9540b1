package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A hosts file for the cluster. It lists the Pods that have a hostname and a subdomain, and the
/// Services. A headless Service resolves to its Pods.
///
/// The file is overwritten in place, without truncating it first. Other programs have it
/// bind-mounted over `/etc/hosts`, so they would not see a renamed file, and they must never read
/// an empty one.
final class HostsFiles {

  private final Path file;
  private final Addresses addresses;
  private String written = "";

  HostsFiles(Path file, Addresses addresses) {
    this.file = file;
    this.addresses = addresses;
    write("127.0.0.1 localhost\n");
  }

  Path path() {
    return file;
  }

  /// Brings the file up to date.
  synchronized void update(List<ObjectNode> pods, List<ObjectNode> services) {
    var text = new StringBuilder("127.0.0.1 localhost\n");
    var byLabel = new HashMap<Map.Entry<String, JsonNode>, List<ObjectNode>>();
    for (ObjectNode pod : pods) {
      Json.fields(pod, "metadata", "labels")
          .forEach(label -> byLabel.computeIfAbsent(label, _ -> new ArrayList<>()).add(pod));
      String hostname = Json.text(pod, "spec", "hostname");
      String subdomain = Json.text(pod, "spec", "subdomain");
      if (!hostname.isEmpty() && !subdomain.isEmpty()) {
        line(text, addresses.ofPod(pod), hostname + "." + subdomain, Json.namespace(pod));
      }
    }
    for (ObjectNode service : services) {
      for (String address : addressesOf(service, candidates(service, byLabel))) {
        line(text, address, Json.name(service), Json.namespace(service));
      }
    }
    if (!written.contentEquals(text)) {
      write(text.toString());
    }
  }

  /// The Pods with the rarest label of the selector. To try all Pods for hundreds of Services would
  /// take a core.
  private static List<ObjectNode> candidates(
      ObjectNode service, Map<Map.Entry<String, JsonNode>, List<ObjectNode>> byLabel) {
    return Json.fields(service, "spec", "selector").stream()
        .map(label -> byLabel.getOrDefault(label, List.of()))
        .min(Comparator.comparingInt(List::size))
        .orElse(List.of());
  }

  private List<String> addressesOf(ObjectNode service, List<ObjectNode> pods) {
    return ServiceProxy.clusterIp(service)
        .map(List::of)
        .orElseGet(() ->
            pods.stream()
                .filter(pod -> PodJson.serves(pod, service))
                .map(addresses::ofPod)
                .toList());
  }

  private static void line(StringBuilder text, String address, String name, String namespace) {
    String qualified = name + "." + namespace;
    text.append(address)
        .append(' ')
        .append(qualified)
        .append(".svc.cluster.local ")
        .append(qualified)
        .append(".svc ")
        .append(qualified)
        .append('\n');
  }

  private void write(String text) {
    ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      int length = bytes.remaining();
      while (bytes.hasRemaining()) {
        channel.write(bytes, bytes.position());
      }
      channel.truncate(length);
      written = text;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the hosts file " + file, e);
    }
  }
}
