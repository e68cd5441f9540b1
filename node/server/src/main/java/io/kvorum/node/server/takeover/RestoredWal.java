package io.kvorum.node.server.takeover;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.NamedMember;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/// Reads the write-ahead log that etcd's `snapshot restore` leaves. It has the ids, one entry of
/// term 1 for each member, and a snapshot at the last of them.
///
/// Any write needs an election first, which records a later term. So if the log holds nothing else,
/// the database beside it has all the data.
final class RestoredWal {

  static final String FILE = "0000000000000000-0000000000000000.wal";

  /// Far more than such a log needs. The rest of the file is zeros.
  private static final int MAX_BYTES = 1 << 20;

  private static final int METADATA = 1;
  private static final int ENTRY = 2;
  private static final int HARD_STATE = 3;
  private static final int SNAPSHOT = 5;
  private static final int MEMBERSHIP_ENTRY = 1;

  private RestoredWal() {}

  /// Returns the member, or empty if the log is damaged or holds anything else.
  static Optional<RestoredMember> read(FileChannel file) throws IOException {
    var bytes = ByteBuffer.allocate(MAX_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    while (file.read(bytes) > 0) {
      // Until the buffer is full or the file ends.
    }
    try {
      return member(bytes.flip());
    } catch (InvalidProtocolBufferException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private static Optional<RestoredMember> member(ByteBuffer bytes)
      throws InvalidProtocolBufferException {
    var checksum = new CRC32C();
    var members = new ArrayList<NamedMember>();
    UnknownFieldSet ids = UnknownFieldSet.getDefaultInstance();
    long snapshotIndex = 0;
    while (bytes.remaining() >= Long.BYTES) {
      // The highest byte says how much padding follows the record.
      long frame = bytes.getLong();
      int length = (int) frame;
      if (frame == 0) {
        members.sort(Comparator.comparing(NamedMember::memberId, Long::compareUnsigned));
        return snapshotIndex > 0 && snapshotIndex == members.size()
            ? Optional.of(
                new RestoredMember(
                    new DataDirectory.Identity(number(ids, 2), number(ids, 1)), members))
            : Optional.empty();
      }
      int padding = (int) (frame >>> 56) & 7;
      if (length < 0 || length > bytes.remaining() - padding) {
        break;
      }
      UnknownFieldSet record = UnknownFieldSet.parseFrom(ByteString.copyFrom(bytes, length));
      bytes.position(bytes.position() + padding);
      checksum.update(bytes(record, 3).asReadOnlyByteBuffer());
      UnknownFieldSet data = UnknownFieldSet.parseFrom(bytes(record, 3));
      long type = number(record, 1);
      if (checksum.getValue() != number(record, 2)
          || (type == HARD_STATE && number(data, 1) != 1)
          || (type == ENTRY && (number(data, 1) != MEMBERSHIP_ENTRY || number(data, 2) != 1))) {
        break;
      } else if (type == METADATA) {
        ids = data;
      } else if (type == ENTRY) {
        members.add(added(UnknownFieldSet.parseFrom(bytes(data, 4))));
      } else if (type == SNAPSHOT) {
        snapshotIndex = number(data, 1);
      }
    }
    return Optional.empty();
  }

  private static NamedMember added(UnknownFieldSet change) {
    JsonNode member = JsonTrees.parse(bytes(change, 4).toStringUtf8());
    List<String> urls = JsonTrees.texts(member, "peerURLs").stream().sorted().toList();
    return new NamedMember(number(change, 3), JsonTrees.text(member, "name"), urls, false);
  }

  private static long number(UnknownFieldSet message, int field) {
    return message.getField(field).getVarintList().stream().findFirst().orElse(0L);
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return ByteString.copyFrom(message.getField(field).getLengthDelimitedList());
  }
}
