package io.kvorum.node.agent.v2;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Looks for keys of API v2 in the data directory of etcd. They are not in its database, but in its
/// last Raft snapshot and the log after that.
///
/// The log has the requests that failed too. So a key counts as written unless that has certainly
/// failed, and as deleted only if that is certain. A damaged file ends the search in that file,
/// because the database may still be sound.
public final class EtcdV2Files {

  /// etcd keeps the users' keys in this directory of its tree.
  private static final String KEYS = "/1";

  private static final int ENTRY_RECORD = 2;

  private static final Node DIRECTORY = new Node(true, ByteString.EMPTY);

  /// @param value empty also if it is not known
  private record Node(boolean isDirectory, ByteString value) {}

  /// Those below [#KEYS], by their paths.
  private final TreeMap<String, Node> nodes = new TreeMap<>();

  private final long nowNanos;
  private long snapshotIndex;

  private EtcdV2Files(Instant now) {
    nowNanos = TimeUnit.MILLISECONDS.toNanos(now.toEpochMilli());
  }

  public static boolean hasKeys(Path dataDirectory, Instant now) throws IOException {
    var tree = new EtcdV2Files(now);
    for (Path snapshot : files(dataDirectory.resolve("member/snap"), ".snap").reversed()) {
      if (tree.maybeReadSnapshot(snapshot)) {
        break;
      }
    }
    for (Path log : files(dataDirectory.resolve("member/wal"), ".wal")) {
      tree.readLog(log);
    }
    return !tree.nodes.isEmpty();
  }

  private static List<Path> files(Path directory, String suffix) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }

  private boolean maybeReadSnapshot(Path file) throws IOException {
    try {
      UnknownFieldSet snapshot = message(UnknownFieldSet.parseFrom(Files.readAllBytes(file)), 2);
      JsonNode tree = JsonTrees.parse(bytes(snapshot, 1).toStringUtf8());
      snapshotIndex = number(message(snapshot, 2), 2);
      addChildren(KEYS, tree.at("/Root/Children" + KEYS));
      return true;
    } catch (InvalidProtocolBufferException | IllegalArgumentException | DateTimeException _) {
      return false;
    }
  }

  private void addChildren(String directory, JsonNode saved) {
    saved
        .path("Children")
        .forEachEntry((name, child) -> {
          if (hasExpired(OffsetDateTime.parse(child.path("ExpireTime").asText()).toInstant())) {
            return;
          }
          String path = directory + "/" + name;
          ByteString value = ByteString.copyFromUtf8(child.path("Value").asText());
          nodes.put(path, new Node(child.path("Children").isObject(), value));
          addChildren(path, child);
        });
  }

  /// A key without a TTL has a time in the year 1.
  private boolean hasExpired(Instant expiration) {
    return expiration.isAfter(Instant.EPOCH)
        && expiration.isBefore(Instant.EPOCH.plusNanos(nowNanos));
  }

  private void readLog(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      ByteBuffer log =
          channel
              .map(FileChannel.MapMode.READ_ONLY, 0, channel.size())
              .order(ByteOrder.LITTLE_ENDIAN);
      while (log.remaining() >= Long.BYTES) {
        // The highest byte says how much padding follows the record.
        long frame = log.getLong();
        int length = (int) frame;
        int padding = (int) (frame >>> 56) & 7;
        if (length <= 0 || length > log.remaining() - padding) {
          return;
        }
        UnknownFieldSet record = UnknownFieldSet.parseFrom(ByteString.copyFrom(log, length));
        log.position(log.position() + padding);
        if (number(record, 1) == ENTRY_RECORD) {
          readEntry(message(record, 3));
        }
      }
    } catch (InvalidProtocolBufferException _) {
      // The last record of a log may be torn.
    }
  }

  private void readEntry(UnknownFieldSet entry) throws InvalidProtocolBufferException {
    boolean isRequest = number(entry, 1) == 0;
    if (!isRequest || number(entry, 3) <= snapshotIndex) {
      return;
    }
    UnknownFieldSet request = message(entry, 4);
    String method = bytes(request, 2).toStringUtf8();
    String path = bytes(request, 3).toStringUtf8();
    switch (method) {
      // The log does not tell the name that the key gets.
      case "POST" -> put(path + "/" + number(entry, 3), request);
      case "PUT" -> put(path, request);
      case "DELETE" -> delete(path, request);
      default -> {}
    }
  }

  private void put(String path, UnknownFieldSet request) {
    Node old = nodes.get(path);
    boolean mustBeNew = request.hasField(8) && number(request, 8) == 0;
    boolean mustExist = number(request, 8) != 0;
    if (!path.startsWith(KEYS + "/")
        || (old != null && (mustBeNew || (old.isDirectory() && !mustExist)))) {
      return;
    }
    for (int at = path.lastIndexOf('/'); at > KEYS.length(); at = path.lastIndexOf('/', at - 1)) {
      nodes.putIfAbsent(path.substring(0, at), DIRECTORY);
    }
    if (old != null && !isCertainToMatch(request, old)) {
      if (number(request, 7) != 0) {
        nodes.put(path, new Node(old.isDirectory(), ByteString.EMPTY));
      }
      return;
    }
    long expiration = number(request, 9);
    if (expiration != 0 && expiration < nowNanos) {
      remove(path);
    } else if (old == null || !old.isDirectory()) {
      nodes.put(path, new Node(number(request, 5) != 0, bytes(request, 4)));
    }
  }

  private void delete(String path, UnknownFieldSet request) {
    Node old = nodes.get(path);
    boolean isRecursive = number(request, 12) != 0;
    boolean isEmptyDirectory = number(request, 5) != 0 && below(path).isEmpty();
    if (old != null
        && isCertainToMatch(request, old)
        && (!old.isDirectory() || isRecursive || isEmptyDirectory)) {
      remove(path);
    }
  }

  /// Checks a request's `prevValue`. The index of a node is not known, so no `prevIndex` matches.
  private static boolean isCertainToMatch(UnknownFieldSet request, Node node) {
    ByteString value = bytes(request, 6);
    return number(request, 7) == 0 && (value.isEmpty() || value.equals(node.value()));
  }

  private void remove(String path) {
    nodes.remove(path);
    below(path).clear();
  }

  private SortedMap<String, Node> below(String path) {
    return nodes.subMap(path + '/', path + (char) ('/' + 1));
  }

  private static UnknownFieldSet message(UnknownFieldSet parent, int field)
      throws InvalidProtocolBufferException {
    return UnknownFieldSet.parseFrom(bytes(parent, field));
  }

  private static long number(UnknownFieldSet message, int field) {
    return message.getField(field).getVarintList().stream().findFirst().orElse(0L);
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return ByteString.copyFrom(message.getField(field).getLengthDelimitedList());
  }
}
