package io.kvorum.node.core.kv.codec;

import io.kvorum.node.core.kv.codec.CommandCodec.Kind;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Standby;
import io.kvorum.node.core.kv.model.StandbyCommand;
import io.kvorum.node.core.kv.model.StandbyCommand.Part;
import java.util.List;
import java.util.Set;

/// Encodes a [StandbyCommand] for [CommandCodec], and the parts that a standby has staged.
public final class StandbyCodec {
  private static final Kind[] KINDS = Kind.values();

  /// The order is part of the format.
  private enum UpdateKind {
    REPLACE,
    STAGE,
    APPEND,
    SET_ACCOUNTS,
    SET_LEASES
  }

  private StandbyCodec() {}

  static void write(ByteWriter writer, StandbyCommand command) {
    writer.i64(command.version());
    switch (command.update()) {
      case StandbyCommand.Replace(Standby.Mode mode, Bytes note, long bumpTo) ->
          writer.constant(UpdateKind.REPLACE).constant(mode).bytes(note).i64(bumpTo);
      case StandbyCommand.Stage(Part part) -> writePart(writer.constant(UpdateKind.STAGE), part);
      case StandbyCommand.Append(Part last) -> writePart(writer.constant(UpdateKind.APPEND), last);
      case StandbyCommand.SetAccounts(boolean enabled, long revision, Part last) ->
          writePart(writer.constant(UpdateKind.SET_ACCOUNTS).bool(enabled).i64(revision), last);
      case StandbyCommand.SetLeases(List<Lease> leases) ->
          writer
              .constant(UpdateKind.SET_LEASES)
              .list(leases, lease -> writer.i64(lease.id()).i64(lease.ttlSeconds()));
    }
  }

  public static void writePart(ByteWriter writer, Part part) {
    writer
        .i32(part.index())
        .list(
            part.changes(),
            kv ->
                writer
                    .bytes(kv.key())
                    .i64(kv.createRevision())
                    .i64(kv.modRevision())
                    .i64(kv.version())
                    .i64(kv.lease())
                    .bytes(kv.value()));
    writer.list(part.accounts(), command -> AuthCommandCodec.write(writer, command));
  }

  static StandbyCommand read(ByteReader reader) {
    return new StandbyCommand(
        reader.i64(),
        switch (reader.constant(UpdateKind.values())) {
          case REPLACE ->
              new StandbyCommand.Replace(
                  reader.constant(Standby.Mode.values()), reader.bytes(), reader.i64());
          case STAGE -> new StandbyCommand.Stage(readPart(reader));
          case APPEND -> new StandbyCommand.Append(readPart(reader));
          case SET_ACCOUNTS ->
              new StandbyCommand.SetAccounts(reader.bool(), reader.i64(), readPart(reader));
          case SET_LEASES ->
              new StandbyCommand.SetLeases(reader.list(r -> new Lease(r.i64(), r.i64(), 0)));
        });
  }

  public static Part readPart(ByteReader reader) {
    return new Part(
        reader.i32(),
        reader.list(r -> new KeyValue(r.bytes(), r.i64(), r.i64(), r.i64(), r.i64(), r.bytes())),
        reader.list(StandbyCodec::account));
  }

  private static AuthCommand account(ByteReader reader) {
    Kind kind = reader.constant(KINDS);
    ByteReader.check(
        Set.of(Kind.USER_ADD, Kind.GRANT_ROLE, Kind.ROLE_ADD, Kind.GRANT_PERMISSION).contains(kind),
        "copied accounts only add and grant (position, bytes left)",
        reader.position(),
        reader.remaining());
    return AuthCommandCodec.read(reader, kind);
  }
}
