package io.kvorum.node.server.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.KeyValueFormat;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.RangeScan;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.ResponseOp;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/// The response to a range, a delete or a read-only transaction, with key-values from the store.
final class ResponseScan {
  /// The ranges that are measured, and not yet among the parts.
  private final ArrayDeque<RangeScan> measured = new ArrayDeque<>();

  /// What is still to be written.
  private final ArrayDeque<Part> parts = new ArrayDeque<>();

  private final PageCounts counts;
  private final ResponseBudget room;
  private int largestBytes;

  private sealed interface Part {}

  private record Fields(ByteString bytes) implements Part {}

  private record KeyValues(RangeScan scan) implements Part {}

  ResponseScan(PageCounts counts, ResponseBudget room) {
    this.counts = counts;
    this.room = room;
  }

  /// Measures the next range of the response.
  Outcome measure(ReadView view, RangeQuery query) {
    return measure(view, query, RangeResponse.KVS_FIELD_NUMBER);
  }

  Outcome measure(ReadView view, RangeQuery query, int field) {
    if (!room.maybeTake(
        (long) ResponseBudget.OVERHEAD_BYTES + query.key().length() + query.rangeEnd().length())) {
      return new Outcome.AnswerTooLarge();
    }
    var scan = new RangeScan(query, view.revisionOf(query), tag(field));
    Outcome outcome = scan.measure(view, counts, room);
    measured.add(scan);
    largestBytes = Math.max(largestBytes, scan.largestBytes());
    return outcome;
  }

  /// Puts the measured ranges in their places.
  void arrange(ResponseHeader header, Outcome.Success outcome) {
    parts.addAll(partsOf(header, outcome));
  }

  private List<Part> partsOf(ResponseHeader header, Outcome.Success outcome) {
    if (outcome instanceof Outcome.Ranged(_, RangeResult result)) {
      return List.of(
          fields(RangeResponse.newBuilder().setHeader(header)),
          new KeyValues(measured.remove()),
          fields(RangeResponse.newBuilder().setMore(result.more()).setCount(result.count())));
    }
    if (outcome instanceof Outcome.Deleted(long revision, long count, _)) {
      return List.of(
          fields(
              DeleteRangeResponse.newBuilder()
                  .setHeader(header.toBuilder().setRevision(revision))
                  .setDeleted(count)),
          new KeyValues(measured.remove()));
    }
    var done = (Outcome.TxnDone) outcome;
    var all = new ArrayList<Part>();
    all.add(fields(TxnResponse.newBuilder().setHeader(header).setSucceeded(done.succeeded())));
    for (Outcome.OperationSuccess inner : done.responses()) {
      List<Part> response =
          partsOf(ResponseHeader.newBuilder().setRevision(inner.revision()).build(), inner);
      int field =
          inner instanceof Outcome.Ranged
              ? ResponseOp.RESPONSE_RANGE_FIELD_NUMBER
              : ResponseOp.RESPONSE_TXN_FIELD_NUMBER;
      all.addAll(nested(TxnResponse.RESPONSES_FIELD_NUMBER, nested(field, response)));
    }
    return all;
  }

  private static Part fields(MessageLite.Builder message) {
    return new Fields(message.build().toByteString());
  }

  private static List<Part> nested(int field, List<Part> message) {
    long length = bytesOf(message);
    byte[] head = new byte[KeyValueFormat.fieldSize(length)];
    KeyValueFormat.writeField(tag(field), length, head, 0);
    return Stream.concat(Stream.of(new Fields(ByteString.copyFrom(head))), message.stream())
        .toList();
  }

  private static byte tag(int field) {
    return (byte) (field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
  }

  private static long bytesOf(Collection<Part> parts) {
    return parts.stream()
        .mapToLong(part ->
            switch (part) {
              case Fields(ByteString bytes) -> bytes.size();
              case KeyValues(RangeScan scan) -> scan.remainingBytes();
            })
        .sum();
  }

  long remainingBytes() {
    return bytesOf(parts);
  }

  /// The size of the largest key-value. A chunk must have room for it.
  int largestBytes() {
    return largestBytes;
  }

  /// Writes as much as fits. Returns false if the view has compacted it.
  boolean maybeFill(ReadView view, ByteBuf chunk) {
    for (; !parts.isEmpty(); parts.remove()) {
      switch (parts.element()) {
        case Fields(ByteString bytes) -> {
          if (bytes.size() > chunk.writableBytes()) {
            return true;
          }
          chunk.writeBytes(bytes.toByteArray());
        }
        case KeyValues(RangeScan scan) -> {
          boolean isReadable = scan.maybeWrite(view, chunk.writableBytes(), chunk::writeBytes);
          if (scan.remainingBytes() > 0) {
            return isReadable;
          }
        }
      }
    }
    return true;
  }
}
