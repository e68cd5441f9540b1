package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.localkube.json.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Assigns a loopback address to the control plane and to each Pod, and stores them in a file. A
/// recreated Pod gets a new address, as in Kubernetes. The API server assigns those of Services.
///
/// All addresses of one state directory are in the same /16 subnet. A socket that stays bound in
/// that subnet reserves it against other instances on the same machine. 127.64 to 127.191 is never
/// used, because this project's tests use that range.
public final class Addresses implements AutoCloseable {

  private static final List<Integer> SUBNETS =
      IntStream.concat(IntStream.range(16, 64), IntStream.range(192, 240)).boxed().toList();

  private static final int HOSTS_PER_SUBNET = 250;
  private static final int MAX_PROBED = 1_000;

  /// The port for checking that an address is free: etcd's client port.
  private static final int PROBE_PORT = 2379;

  private static final int GUARD_PORT = 61_254;

  private final Path file;
  private final Map<String, String> byName = new LinkedHashMap<>();
  private final ServerSocket guard;
  private final int subnet;
  private int next;

  /// Loads the file if it exists, and reserves its subnet. The certificates and the Services name
  /// that subnet, so it cannot change.
  public Addresses(Path file, RandomGenerator random) {
    this.file = file;
    read();
    Integer kept = subnet(byName);
    this.guard = kept == null ? claim(random) : reclaim(kept);
    this.subnet = guard.getInetAddress().getAddress()[1] & 0xFF;
    next = byName.size();
  }

  private static ServerSocket reclaim(int subnet) {
    return bind(guardOf(subnet), GUARD_PORT)
        .orElseThrow(() ->
            new IllegalStateException(
                "another local Kubernetes has taken the addresses 127."
                    + subnet
                    + ".*; stop that one, or start over after './kvorum down --purge'"));
  }

  private void read() {
    try {
      if (Files.exists(file)) {
        for (String line : Files.readAllLines(file)) {
          String[] parts = line.split(" ", 2);
          if (parts.length == 2) {
            byName.put(parts[1], parts[0]);
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the addresses of Pods in " + file, e);
    }
  }

  private static @Nullable Integer subnet(Map<String, String> byName) {
    return byName.values().stream()
        .findFirst()
        .map(address -> Integer.valueOf(address.split("\\.", -1)[1]))
        .orElse(null);
  }

  private static ServerSocket claim(RandomGenerator random) {
    int start = random.nextInt(SUBNETS.size());
    for (int i = 0; i < SUBNETS.size(); i++) {
      Optional<ServerSocket> socket =
          bind(guardOf(SUBNETS.get((start + i) % SUBNETS.size())), GUARD_PORT);
      if (socket.isPresent()) {
        return socket.get();
      }
    }
    throw new IllegalStateException("every loopback subnet is taken by another local Kubernetes");
  }

  private static String guardOf(int subnet) {
    return "127." + subnet + ".255.254";
  }

  private static Optional<ServerSocket> bind(String address, int port) {
    ServerSocket socket = null;
    try {
      socket = new ServerSocket();
      socket.bind(new InetSocketAddress(address, port));
      return Optional.of(socket);
    } catch (IOException e) {
      closeQuietly(socket);
      return Optional.empty();
    }
  }

  private static void closeQuietly(@Nullable ServerSocket socket) {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException e) {
      // The socket was not bound, so there is nothing to release.
    }
  }

  /// The address of the control plane and of the kubelet's port.
  public String controlPlane() {
    return of("control-plane");
  }

  /// The range for the cluster IPs of Services, above the addresses of Pods.
  public String serviceRange() {
    return "127." + subnet + ".240.0/22";
  }

  String ofPod(JsonNode pod) {
    return of(Json.namespace(pod) + "/" + Json.name(pod) + "/" + Json.uid(pod));
  }

  private synchronized String of(String name) {
    String known = byName.get(name);
    if (known != null) {
      return known;
    }
    for (int tried = 0; tried < MAX_PROBED; tried++) {
      String address =
          "127.%d.%d.%d".formatted(subnet, next / HOSTS_PER_SUBNET, next % HOSTS_PER_SUBNET + 1);
      next++;
      if (!byName.containsValue(address) && isFree(address)) {
        byName.put(name, address);
        save();
        return address;
      }
    }
    throw new IllegalStateException("no free loopback address below 127." + subnet);
  }

  private static boolean isFree(String address) {
    Optional<ServerSocket> socket = bind(address, PROBE_PORT);
    socket.ifPresent(Addresses::closeQuietly);
    return socket.isPresent();
  }

  private void save() {
    var text = new StringBuilder();
    byName.forEach((name, address) -> text.append(address).append(' ').append(name).append('\n'));
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.writeString(fresh, text);
      Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the addresses of Pods to " + file, e);
    }
  }

  @Override
  public void close() {
    closeQuietly(guard);
  }
}
