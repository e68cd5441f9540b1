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
import java.util.Set;
import java.util.stream.Collectors;

/// The cluster's names, as a hosts file for each namespace that has Pods. A file lists the Pods
/// that have a hostname and a subdomain, and the Services. A headless Service resolves to its Pods.
/// The files differ only in which names also work without their namespace.
///
/// A file is overwritten in place, without truncating it first. Other programs have it bind-mounted
/// over `/etc/hosts`, so they would not see a renamed file, and they must never read an empty one.
final class HostsFiles {

  private record Host(String address, String name, String namespace) {

    String line(String readersNamespace) {
      String qualified = name + "." + namespace;
      String all = qualified + ".svc.cluster.local " + qualified + ".svc " + qualified;
      return address + " " + all + (namespace.equals(readersNamespace) ? " " + name : "") + "\n";
    }
  }

  private final Path directory;
  private final Addresses addresses;

  /// What the file of each namespace lists.
  private final Map<String, List<Host>> written = new HashMap<>();

  HostsFiles(Path directory, Addresses addresses) {
    this.directory = directory;
    this.addresses = addresses;
  }

  Path path(String namespace) {
    return directory.resolve(namespace + ".hosts");
  }

  /// Brings the files up to date.
  synchronized void update(List<ObjectNode> pods, List<ObjectNode> services) {
    List<Host> hosts = hosts(pods, services);
    Set<String> namespaces = pods.stream().map(Json::namespace).collect(Collectors.toSet());
    written.keySet().retainAll(namespaces);
    for (String namespace : namespaces) {
      if (!hosts.equals(written.get(namespace))) {
        var text = new StringBuilder("127.0.0.1 localhost\n");
        hosts.forEach(host -> text.append(host.line(namespace)));
        write(path(namespace), text.toString());
        written.put(namespace, hosts);
      }
    }
  }

  private List<Host> hosts(List<ObjectNode> pods, List<ObjectNode> services) {
    var hosts = new ArrayList<Host>();
    var byLabel = new HashMap<Map.Entry<String, JsonNode>, List<ObjectNode>>();
    for (ObjectNode pod : pods) {
      Json.fields(pod, "metadata", "labels")
          .forEach(label -> byLabel.computeIfAbsent(label, _ -> new ArrayList<>()).add(pod));
      String hostname = Json.text(pod, "spec", "hostname");
      String subdomain = Json.text(pod, "spec", "subdomain");
      if (!hostname.isEmpty() && !subdomain.isEmpty()) {
        hosts.add(new Host(addresses.ofPod(pod), hostname + "." + subdomain, Json.namespace(pod)));
      }
    }
    for (ObjectNode service : services) {
      for (String address : addressesOf(service, candidates(service, byLabel))) {
        hosts.add(new Host(address, Json.name(service), Json.namespace(service)));
      }
    }
    return hosts;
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

  private static void write(Path file, String text) {
    ByteBuffer bytes = ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      int length = bytes.remaining();
      while (bytes.hasRemaining()) {
        channel.write(bytes, bytes.position());
      }
      channel.truncate(length);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the hosts file " + file, e);
    }
  }
}
