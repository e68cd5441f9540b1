package io.kvorum.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Random;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/// A request that is encoded once; only its keys are replaced for each call. This leaves the CPU to
/// the servers.
///
/// @param template the request with blank keys
/// @param slots the positions of the keys in the template
/// @param stampOffset the offset of the eight-byte send timestamp, or -1 for none
/// @param minResponseBytes a shorter response means that a wanted key was not there
/// @param answered receives the key of each successful request
@SuppressWarnings("ArrayRecordComponent") // the template and the slots are never changed
public record RequestTemplate(
    String name,
    MethodDescriptor<byte[], Integer> method,
    byte[] template,
    Slot[] slots,
    LoadKeys keys,
    int stampOffset,
    int minResponseBytes,
    LongConsumer answered) {

  /// The position of one key in the template.
  ///
  /// @param distance the key's offset from the request's first key in the key space
  private record Slot(int offset, int distance) {}

  /// In etcd's API a version is at least 0, and that of a key that does not exist is 0.
  private static final long LESS_THAN_ANY_VERSION = -1;

  /// The same request each time.
  public static RequestTemplate fixed(MethodDescriptor<?, ?> method, MessageLite request) {
    return of(method.getFullMethodName(), method, new LoadKeys(1, 1, true), _ -> request);
  }

  /// Puts of one random value.
  public static RequestTemplate put(LoadKeys keys, int valueBytes) {
    return of(
        "put",
        KVGrpc.getPutMethod(),
        keys,
        key -> PutRequest.newBuilder().setKey(key.at(0)).setValue(value(valueBytes)).build());
  }

  /// Puts whose values start with the [System#nanoTime] of sending.
  static RequestTemplate stampedPut(LoadKeys keys, int valueBytes, LongConsumer answered) {
    if (valueBytes < Long.BYTES) {
      throw new IllegalArgumentException(
          "--val-size is %d; the timestamp in each value needs %d bytes"
              .formatted(valueBytes, Long.BYTES));
    }
    RequestTemplate put = put(keys, valueBytes);
    // The value is the last field of the request.
    int stamp = put.template.length - valueBytes;
    return new RequestTemplate(
        put.name, put.method, put.template, put.slots, keys, stamp, 0, answered);
  }

  /// Reads of single keys, each of which must exist.
  public static RequestTemplate range(LoadKeys keys, boolean serializable) {
    return of(
            "range",
            KVGrpc.getRangeMethod(),
            keys,
            key ->
                RangeRequest.newBuilder().setKey(key.at(0)).setSerializable(serializable).build())
        .withMinResponseBytes(2 * keys.size());
  }

  /// Transactions with `operations` puts.
  public static RequestTemplate putTxn(LoadKeys keys, int operations, int valueBytes) {
    return of(
        "put txn",
        KVGrpc.getTxnMethod(),
        keys,
        key -> {
          var txn = TxnRequest.newBuilder();
          for (int i = 0; i < operations; i++) {
            txn.addSuccess(putOp(key.at(i), valueBytes));
          }
          return txn.build();
        });
  }

  /// Transactions with `operations` reads of keys that must exist.
  public static RequestTemplate rangeTxn(LoadKeys keys, int operations, boolean serializable) {
    return of(
            "range txn",
            KVGrpc.getTxnMethod(),
            keys,
            key -> {
              var txn = TxnRequest.newBuilder();
              for (int i = 0; i < operations; i++) {
                var range =
                    RangeRequest.newBuilder().setKey(key.at(i)).setSerializable(serializable);
                txn.addSuccess(RequestOp.newBuilder().setRequestRange(range));
              }
              return txn.build();
            })
        .withMinResponseBytes(2 * keys.size() * operations);
  }

  /// Transactions that compare `operations` keys and then put them. The comparisons succeed.
  public static RequestTemplate compareTxn(LoadKeys keys, int operations, int valueBytes) {
    return of(
        "compare txn",
        KVGrpc.getTxnMethod(),
        keys,
        key -> {
          var txn = TxnRequest.newBuilder();
          for (int i = 0; i < operations; i++) {
            txn.addCompare(
                    Compare.newBuilder()
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.GREATER)
                        .setVersion(LESS_THAN_ANY_VERSION)
                        .setKey(key.at(i)))
                .addSuccess(putOp(key.at(i), valueBytes));
          }
          return txn.build();
        });
  }

  byte[] request(long keyNumber) {
    byte[] request = template.clone();
    for (Slot slot : slots) {
      keys.write((keyNumber + slot.distance()) % keys.space(), request, slot.offset());
    }
    if (stampOffset >= 0) {
      ByteBuffer.wrap(request)
          .order(ByteOrder.LITTLE_ENDIAN)
          .putLong(stampOffset, System.nanoTime());
    }
    return request;
  }

  private static RequestOp putOp(ByteString key, int valueBytes) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value(valueBytes)))
        .build();
  }

  /// Random bytes, the same each time.
  public static ByteString value(int bytes) {
    if (bytes < 0) {
      throw new IllegalArgumentException("--val-size must not be negative");
    }
    byte[] value = new byte[bytes];
    new Random(1).nextBytes(value);
    return ByteString.copyFrom(value);
  }

  private RequestTemplate withMinResponseBytes(int bytes) {
    return new RequestTemplate(name, method, template, slots, keys, stampOffset, bytes, answered);
  }

  /// Supplies a placeholder key for each distance. A request may use any of them, in any order.
  private interface Blanks {
    ByteString at(int distance);
  }

  /// Finds the slots by building the request again with one placeholder changed. The bytes that
  /// differ are that placeholder's slots.
  private static RequestTemplate of(
      String name,
      MethodDescriptor<?, ?> method,
      LoadKeys keys,
      Function<Blanks, MessageLite> building) {
    var largest = new int[1];
    ByteString blank = blank(keys, 0);
    byte[] template =
        building
            .apply(distance -> {
              largest[0] = Math.max(largest[0], distance);
              return blank;
            })
            .toByteArray();
    if (largest[0] >= keys.space()) {
      throw new IllegalArgumentException(
          "--key-space-size is %d; each request needs %d distinct keys"
              .formatted(keys.space(), largest[0] + 1));
    }
    Slot[] slots =
        IntStream.rangeClosed(0, largest[0])
            .boxed()
            .flatMap(distance -> {
              ByteString marked = blank(keys, 1);
              byte[] other = building.apply(at -> at == distance ? marked : blank).toByteArray();
              return IntStream.range(0, template.length)
                  .filter(
                      i -> template[i] != other[i] && (i == 0 || template[i - 1] == other[i - 1]))
                  .mapToObj(offset -> new Slot(offset, distance));
            })
            .toArray(Slot[]::new);
    return new RequestTemplate(name, RawCalls.unary(method), template, slots, keys, -1, 0, _ -> {});
  }

  private static ByteString blank(LoadKeys keys, int filling) {
    byte[] key = new byte[keys.size()];
    Arrays.fill(key, (byte) filling);
    return ByteString.copyFrom(key);
  }
}
