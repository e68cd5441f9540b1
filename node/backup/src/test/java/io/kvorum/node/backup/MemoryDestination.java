package io.kvorum.node.backup;

import io.kvorum.node.backup.destination.Destination;
import io.kvorum.node.backup.destination.DestinationException;
import io.kvorum.node.backup.destination.StoredObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/// A destination in memory. A test can change its objects by hand, and step in at each call.
final class MemoryDestination implements Destination {

  final NavigableMap<String, byte[]> objects = new TreeMap<>();
  final Set<String> locked = new HashSet<>();

  /// Runs before each call, and again after each one that changes something.
  Runnable atCall = () -> {};

  final Set<String> listed = new HashSet<>();
  int reads;
  int maxObjects = Integer.MAX_VALUE;
  long maxObjectBytes = Long.MAX_VALUE;

  private final Map<String, Instant> modified = new HashMap<>();
  private final InstantSource clock;

  MemoryDestination(InstantSource clock) {
    this.clock = clock;
  }

  @Override
  public String uri(String name) {
    return "memory://" + name;
  }

  @Override
  public long maxObjectBytes() {
    return maxObjectBytes;
  }

  @Override
  public boolean create(String name, InputStream content) {
    atCall.run();
    if (objects.size() >= maxObjects) {
      throw new DestinationException(DestinationException.Kind.FULL, "full", null);
    }
    try {
      byte[] bytes = content.readAllBytes();
      objects.putIfAbsent(name, bytes);
      modified.putIfAbsent(name, clock.instant());
      boolean created = Arrays.equals(objects.get(name), bytes);
      atCall.run();
      return created;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public InputStream read(String name) {
    atCall.run();
    reads++;
    byte[] bytes = objects.get(name);
    if (bytes == null) {
      throw new DestinationException(DestinationException.Kind.MISSING, uri(name), null);
    }
    return new ByteArrayInputStream(bytes);
  }

  @Override
  public List<StoredObject> list(String prefix) {
    listed.add(prefix);
    atCall.run();
    return objects.entrySet().stream()
        .filter(object -> object.getKey().startsWith(prefix))
        .map(object ->
            new StoredObject(
                object.getKey(),
                object.getValue().length,
                modified.getOrDefault(object.getKey(), Instant.EPOCH)))
        .toList();
  }

  @Override
  public List<String> directories() {
    atCall.run();
    return objects.keySet().stream()
        .filter(name -> name.contains("/"))
        .map(name -> name.substring(0, name.indexOf('/')))
        .distinct()
        .toList();
  }

  @Override
  public boolean delete(String name) {
    atCall.run();
    if (locked.contains(name)) {
      return false;
    }
    objects.remove(name);
    modified.remove(name);
    atCall.run();
    return true;
  }

  @Override
  public void abortUploads(String prefix, Duration olderThan) {}

  @Override
  public void close() {}
}
