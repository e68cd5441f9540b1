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
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Looks for keys of API v2 in the data directory of etcd. They are not in its database, but in its
/// last Raft snapshot and the log after that.
///
/// It follows only the root's children, and takes a write for a success. A damaged file ends the
/// search in that file, because the database may still be sound.
public final class EtcdV2Files {

  /// etcd keeps the users' keys in this directory of its tree.
  private static final String KEYS = "1";

  private static final int ENTRY_RECORD = 2;

  private final Set<String> names = new HashSet<>();
  private final Set<String> directories = new HashSet<>();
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
    return !tree.names.isEmpty();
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
      tree.at("/Root/Children/" + KEYS + "/Children")
          .forEachEntry((name, node) -> add(name, !node.path("Children").isEmpty()));
      return true;
    } catch (InvalidProtocolBufferException | IllegalArgumentException _) {
      return false;
    }
  }

  private void add(String name, boolean hasChildren) {
    names.add(name);
    if (hasChildren) {
      directories.add(name);
    }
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
    if (!List.of("PUT", "POST", "DELETE").contains(method)) {
      return;
    }
    String[] path = bytes(request, 3).toStringUtf8().split("/", 4);
    if (path.length < 2 || !path[1].equals(KEYS)) {
      return;
    }
    String name = path.length > 2 ? path[2] : "";
    boolean isBelow = path.length > 3 || method.equals("POST");
    long expiration = number(request, 9);
    boolean isRecursive = number(request, 12) != 0;
    boolean ends =
        method.equals("DELETE")
            ? isRecursive || !directories.contains(name)
            : expiration != 0 && expiration < nowNanos;
    if (ends && !isBelow) {
      names.remove(name);
      directories.remove(name);
    } else if (!method.equals("DELETE")) {
      add(name, isBelow);
    }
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
