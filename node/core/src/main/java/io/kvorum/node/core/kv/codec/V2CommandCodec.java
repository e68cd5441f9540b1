package io.kvorum.node.core.kv.codec;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.CommandCodec.Kind;
import io.kvorum.node.core.kv.model.V2Command;

/// Encodes the commands of API v2, for [CommandCodec].
final class V2CommandCodec {

  private V2CommandCodec() {}

  static void write(ByteWriter writer, V2Command command) {
    switch (command) {
      case V2Command.Set(
              String path,
              boolean directory,
              String value,
              V2Command.Lifetime lifetime,
              _) ->
          lifetime(writer.constant(Kind.V2_SET).text(path).bool(directory).text(value), lifetime);
      case V2Command.Create(
              String path,
              boolean directory,
              String value,
              boolean unique,
              V2Command.Lifetime lifetime,
              _) ->
          lifetime(
              writer.constant(Kind.V2_CREATE).text(path).bool(directory).text(value).bool(unique),
              lifetime);
      case V2Command.Update(String path, String value, V2Command.Lifetime lifetime, _) ->
          lifetime(writer.constant(Kind.V2_UPDATE).text(path).text(value), lifetime);
      case V2Command.CompareAndSwap(
              String path,
              V2Command.Expected expected,
              String value,
              V2Command.Lifetime lifetime,
              _) ->
          lifetime(
              expected(writer.constant(Kind.V2_COMPARE_AND_SWAP).text(path), expected).text(value),
              lifetime);
      case V2Command.Delete(String path, boolean directory, boolean recursive, _) ->
          writer.constant(Kind.V2_DELETE).text(path).bool(directory).bool(recursive);
      case V2Command.CompareAndDelete(String path, V2Command.Expected expected, _) ->
          expected(writer.constant(Kind.V2_COMPARE_AND_DELETE).text(path), expected);
      case V2Command.Expire _ -> writer.constant(Kind.V2_EXPIRE);
    }
    writer.i64(command.now());
  }

  static V2Command read(ByteReader reader, Kind kind) {
    return switch (kind) {
      case V2_SET ->
          new V2Command.Set(
              path(reader), reader.bool(), reader.text(), lifetime(reader), reader.i64());
      case V2_CREATE ->
          new V2Command.Create(
              path(reader),
              reader.bool(),
              reader.text(),
              reader.bool(),
              lifetime(reader),
              reader.i64());
      case V2_UPDATE ->
          new V2Command.Update(path(reader), reader.text(), lifetime(reader), reader.i64());
      case V2_COMPARE_AND_SWAP ->
          new V2Command.CompareAndSwap(
              path(reader), expected(reader), reader.text(), lifetime(reader), reader.i64());
      case V2_DELETE ->
          new V2Command.Delete(path(reader), reader.bool(), reader.bool(), reader.i64());
      case V2_COMPARE_AND_DELETE ->
          new V2Command.CompareAndDelete(path(reader), expected(reader), reader.i64());
      case V2_EXPIRE -> new V2Command.Expire(reader.i64());
      default -> throw Invariant.unreachable(kind + " is not a kind of V2Command");
    };
  }

  private static ByteWriter lifetime(ByteWriter writer, V2Command.Lifetime lifetime) {
    return writer.i64(lifetime.expiration()).bool(lifetime.refresh());
  }

  private static V2Command.Lifetime lifetime(ByteReader reader) {
    return new V2Command.Lifetime(reader.i64(), reader.bool());
  }

  private static ByteWriter expected(ByteWriter writer, V2Command.Expected expected) {
    return writer.text(expected.value()).i64(expected.index());
  }

  private static V2Command.Expected expected(ByteReader reader) {
    return new V2Command.Expected(reader.text(), reader.i64());
  }

  private static String path(ByteReader reader) {
    String path = reader.text();
    if (!V2Command.isPath(path)) {
      throw new ByteReader.Unreadable("invalid v2 path of " + path.length() + " characters");
    }
    return path;
  }
}
