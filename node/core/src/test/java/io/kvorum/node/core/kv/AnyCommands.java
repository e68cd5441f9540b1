package io.kvorum.node.core.kv;

import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.V2Command;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/// Bytes as they may stand in a log, whoever wrote them: commands of every kind with whatever their
/// fields can hold, mutilated ones, and noise. Names and numbers come from few, so that they meet.
public final class AnyCommands {

  private static final List<String> TEXTS =
      List.of("", "a", "b", "root", "/", "/a", "/a/b", "/a/b/c", "//", "a/", "\0", "\u00e9\uffff");

  private static final List<String> PATHS = List.of("/", "/a", "/a/b", "/a/b/c", "/a/_b", "/\0/b");

  /// Among them moments of this century, in nanoseconds.
  private static final long[] NUMBERS = {
    1, 2, 3, -1, Long.MAX_VALUE, Long.MIN_VALUE, 1L << 60, (1L << 60) + 1, 1L << 61
  };

  private static final int MAX_DEPTH = 6;
  private static final Class<?>[] FREQUENT = {
    Command.Put.class,
    Command.DeleteRange.class,
    Command.Txn.class,
    Command.LeaseGrant.class,
    V2Command.class,
    V2Command.Set.class,
    V2Command.Create.class,
    AuthCommand.class,
    Command.MemberAttributes.class
  };

  private final RandomGenerator random;

  public AnyCommands(RandomGenerator random) {
    this.random = random;
  }

  /// The data of an entry.
  public byte[] next() {
    return switch (random.nextInt(20)) {
      case 0 -> noise();
      case 1, 2 -> mutilated(command());
      case 3 -> nested(random.nextInt(200_000));
      default -> command();
    };
  }

  private byte[] command() {
    while (true) {
      Object made = any(random.nextBoolean() ? Command.class : one(FREQUENT), 0);
      if (made instanceof Command command && isWanted(command)) {
        return CommandCodec.encode(random.nextLong(), command);
      }
    }
  }

  /// A member of a newer version ends older ones, as it should; and behind an alarm all else is
  /// rejected, so there are few.
  private boolean isWanted(Command command) {
    return switch (command) {
      case Command.MemberAttributes attributes ->
          attributes.featureLevel() <= KvStateMachine.MAX_FEATURE_LEVEL;
      case Command.AlarmRequest alarm ->
          alarm.action() != Alarm.Action.ACTIVATE || random.nextInt(10) == 0;
      default -> true;
    };
  }

  private byte[] noise() {
    var bytes = new byte[random.nextInt(40)];
    random.nextBytes(bytes);
    if (bytes.length > 0 && random.nextBoolean()) {
      bytes[0] = (byte) (1 + random.nextInt(KvStateMachine.MAX_FEATURE_LEVEL));
    }
    return bytes;
  }

  private byte[] mutilated(byte[] bytes) {
    for (int i = random.nextInt(3); i >= 0; i--) {
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
    }
    return Arrays.copyOf(bytes, random.nextInt(bytes.length + 3));
  }

  /// A transaction in a transaction, and so on; or as many identities.
  private byte[] nested(int depth) {
    var writer = new ByteWriter(16).u8(CommandCodec.FORMAT_VERSION).i64(1);
    boolean transactions = random.nextBoolean();
    if (transactions) {
      writer.constant(CommandCodec.Kind.TXN);
    }
    for (int i = 0; i < depth; i++) {
      if (transactions) {
        writer.varint(0).varint(1).u8(3);
      } else {
        writer.constant(CommandCodec.Kind.ON_BEHALF).text("").i64(1);
      }
    }
    return writer.toArray();
  }

  /// A value of a type, made of whatever its parts can be.
  private Object any(Type type, int depth) {
    if (type instanceof ParameterizedType list) {
      var elements = new ArrayList<Object>();
      for (int i = depth > MAX_DEPTH ? 0 : random.nextInt(4); i > 0; i--) {
        elements.add(any(list.getActualTypeArguments()[0], depth + 1));
      }
      return elements;
    }
    Class<?> plain = (Class<?>) type;
    if (plain == long.class) {
      return number();
    }
    if (plain == int.class) {
      return (int) number();
    }
    if (plain == boolean.class) {
      return random.nextInt(3) == 0;
    }
    if (plain == String.class) {
      return text();
    }
    if (plain == Bytes.class) {
      return Bytes.utf8(text());
    }
    if (plain.isEnum()) {
      return one(plain.getEnumConstants());
    }
    if (plain == Command.class && depth > 0) {
      return any(one(FREQUENT), depth);
    }
    return plain.isSealed() ? any(one(plain.getPermittedSubclasses()), depth) : made(plain, depth);
  }

  private Object made(Class<?> record, int depth) {
    RecordComponent[] components = record.getRecordComponents();
    var types = new Class<?>[components.length];
    var values = new Object[components.length];
    for (int i = 0; i < components.length; i++) {
      types[i] = components[i].getType();
      values[i] =
          components[i].getName().equals("path") && random.nextInt(20) > 0
              ? path()
              : any(components[i].getGenericType(), depth + 1);
    }
    try {
      return record.getDeclaredConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(record.getName(), e);
    }
  }

  private <T> T one(T[] all) {
    return all[random.nextInt(all.length)];
  }

  private long number() {
    return random.nextBoolean() ? 0 : NUMBERS[random.nextInt(NUMBERS.length)];
  }

  private String path() {
    return random.nextInt(20) == 0
        ? "/a" + "/d".repeat(random.nextInt(2_000))
        : PATHS.get(random.nextInt(PATHS.size()));
  }

  private String text() {
    return switch (random.nextInt(40)) {
      case 0 -> "/d".repeat(random.nextInt(2_000));
      case 1 -> "x".repeat(random.nextInt(70_000));
      default -> TEXTS.get(random.nextInt(TEXTS.size()));
    };
  }
}
