package io.kvorum.node.etcdformat;

import static io.kvorum.node.core.kv.model.KeyValue.MAX_IMPORTED_REVISION;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.KeyValueFormat;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/// etcd's row formats.
///
/// | what | key | value |
/// |---|---|---|
/// | a change | main (8), `_`, sub (8), for a deletion `t` | `mvccpb.KeyValue` |
/// | a lease | id (8) | fields 1 id, 2 seconds granted, 3 seconds left |
/// | an alarm | `etcdserverpb.AlarmMember` | nothing |
final class EtcdRows {

  static final byte[] NOTHING = new byte[0];

  static final int REVISION_BYTES = KeyValueFormat.REVISION_BYTES;
  static final int MAX_CHANGE_KEY_BYTES = REVISION_BYTES + 1;

  private static final int LEASE_ID = 1;
  private static final int LEASE_GRANTED = 2;
  private static final int LEASE_REMAINING = 3;

  /// Kvorum's own field. etcd skips it.
  private static final int LEASE_TENANT = 1000;

  private EtcdRows() {}

  static byte[] number(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  static byte[] revision(long main, long sub) {
    var revision = new byte[REVISION_BYTES];
    KeyValueFormat.writeRevision(main, sub, revision, 0);
    return revision;
  }

  /// Reads the main revision from a change's key or from a compact revision.
  static long main(byte[] revision) {
    if ((revision.length != REVISION_BYTES && !isDeletion(revision)) || revision[8] != '_') {
      throw new DamagedBackupException("a revision of %d bytes".formatted(revision.length));
    }
    long main = ByteBuffer.wrap(revision).getLong();
    if (main > MAX_IMPORTED_REVISION) {
      throw new DamagedBackupException("revision %d is too high".formatted(main));
    }
    return main;
  }

  /// Whether this is a key of the key bucket. A user's name would need a zero byte to look like
  /// one.
  static boolean isRevision(byte[] key) {
    return (key.length == REVISION_BYTES || isDeletion(key)) && key[8] == '_' && key[9] == 0;
  }

  static boolean isDeletion(byte[] key) {
    return key.length == REVISION_BYTES + 1 && key[REVISION_BYTES] == 't';
  }

  static HistoryWalk.Change change(byte[] key, byte[] value) {
    long main = main(key);
    long sub = ByteBuffer.wrap(key).getLong(Long.BYTES + 1);
    if (main < 1 || sub < 0 || sub > Integer.MAX_VALUE) {
      throw new DamagedBackupException("a change at revision %d/%d".formatted(main, sub));
    }
    KeyValue kv = keyValue(value);
    Bytes userKey = bytes(kv.getKey());
    if (isDeletion(key)) {
      return new HistoryWalk.Change(
          (int) sub, true, io.kvorum.node.core.kv.model.KeyValue.deleted(userKey, main));
    }
    return new HistoryWalk.Change(
        (int) sub,
        false,
        new io.kvorum.node.core.kv.model.KeyValue(
            userKey,
            kv.getCreateRevision(),
            main,
            kv.getVersion(),
            kv.getLease(),
            bytes(kv.getValue())));
  }

  private static KeyValue keyValue(byte[] value) {
    try {
      return KeyValue.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new DamagedBackupException("cannot parse a key: " + e.getMessage());
    }
  }

  private static Bytes bytes(ByteString bytes) {
    return Bytes.wrap(bytes.toByteArray());
  }

  static byte[] leaseValue(Lease lease) {
    var bytes = new ByteArrayOutputStream();
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      out.writeInt64(LEASE_ID, lease.id());
      out.writeInt64(LEASE_GRANTED, lease.ttlSeconds());
      if (lease.remainingSeconds() != 0) {
        out.writeInt64(LEASE_REMAINING, lease.remainingSeconds());
      }
      if (!lease.tenant().isEmpty()) {
        out.writeByteArray(LEASE_TENANT, lease.tenant().array());
      }
      out.flush();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  static Lease lease(byte[] value) {
    long id = 0;
    long granted = 0;
    long remaining = 0;
    Bytes tenant = Bytes.EMPTY;
    try {
      CodedInputStream in = CodedInputStream.newInstance(value);
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        switch (tag >>> 3) {
          case LEASE_ID -> id = in.readInt64();
          case LEASE_GRANTED -> granted = in.readInt64();
          case LEASE_REMAINING -> remaining = in.readInt64();
          case LEASE_TENANT -> tenant = Bytes.wrap(in.readByteArray());
          default -> in.skipField(tag);
        }
      }
    } catch (IOException e) {
      throw new DamagedBackupException("cannot parse a lease: " + e.getMessage());
    }
    return new Lease(id, granted, remaining, tenant);
  }

  static byte[] alarmKey(Alarm alarm) {
    return AlarmMember.newBuilder()
        .setMemberID(alarm.memberId())
        .setAlarm(
            switch (alarm.type()) {
              case NONE -> AlarmType.NONE;
              case NO_SPACE, NO_SPACE_MEASURED -> AlarmType.NOSPACE;
              case CORRUPT, CORRUPT_MEMBER -> AlarmType.CORRUPT;
            })
        .build()
        .toByteArray();
  }
}
