package io.kvorum.bench.workloads;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseOp;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.util.List;

/// Cheap hashes of answers. They leave out revisions, which depend on the order of concurrent
/// writes, and the middle of long keys and values.
final class Digests {

  private static final int END_BYTES = 16;

  private Digests() {}

  static long of(TxnResponse response) {
    long hash = response.getSucceeded() ? 1 : 0;
    for (ResponseOp each : response.getResponsesList()) {
      hash =
          mix(
              hash,
              of(each.getResponseRange())
                  + of(each.getResponsePut())
                  + of(each.getResponseDeleteRange()));
    }
    return hash;
  }

  static long of(RangeResponse response) {
    return chain(mix(response.getCount(), response.getMore() ? 1 : 0), response.getKvsList());
  }

  static long of(PutResponse response) {
    return of(response.getPrevKv());
  }

  static long of(DeleteRangeResponse response) {
    return chain(response.getDeleted(), response.getPrevKvsList());
  }

  static long of(Event event) {
    return mix(mix(event.getTypeValue(), of(event.getKv())), of(event.getPrevKv()));
  }

  static long of(KeyValue pair) {
    return mix(
        mix(of(pair.getKey()), of(pair.getValue())), mix(pair.getVersion(), pair.getLease()));
  }

  static long of(ByteString bytes) {
    int size = bytes.size();
    long hash = size;
    for (int i = 0; i < Math.min(size, END_BYTES); i++) {
      hash = hash * 65_599 + bytes.byteAt(i) * 257L + bytes.byteAt(size - 1 - i);
    }
    return hash;
  }

  /// Continues a hash, so it does not matter where pages end.
  static long chain(long before, List<KeyValue> pairs) {
    long hash = before;
    for (KeyValue pair : pairs) {
      hash = mix(hash, of(pair));
    }
    return hash;
  }

  /// Only the values, because keys with equal values come in any order.
  static long ofValues(RangeResponse response) {
    return response.getKvsList().stream()
        .mapToLong(pair -> of(pair.getValue()))
        .reduce(0, Digests::mix);
  }

  private static long mix(long hash, long value) {
    return Long.rotateLeft(hash * 0x9E3779B97F4A7C15L, 29) + value;
  }
}
