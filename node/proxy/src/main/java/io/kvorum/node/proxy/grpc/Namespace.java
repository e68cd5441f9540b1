package io.kvorum.node.proxy.grpc;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.election.CampaignResponse;
import io.kvorum.node.proto.election.LeaderKey;
import io.kvorum.node.proto.election.LeaderResponse;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.DeleteRangeResponse;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RangeStreamResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.ResponseOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;

/// A key prefix that clients do not see. It is added to the keys in requests and stripped from the
/// keys in responses.
///
/// An open-ended range ends where the namespace ends. An empty key stays empty wherever members
/// reject it.
record Namespace(ByteString prefix) {

  /// The empty namespace, which leaves keys unchanged.
  static final Namespace NONE = new Namespace(ByteString.EMPTY);

  /// The lowest key. As a range end it means no upper bound.
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private static final int HIGHEST_BYTE = 0xFF;

  static Namespace of(String prefix) {
    return prefix.isEmpty() ? NONE : new Namespace(ByteString.copyFromUtf8(prefix));
  }

  boolean isEmpty() {
    return prefix.isEmpty();
  }

  // ---- Requests

  /// Prefixes the name of a lock or election. Names are key prefixes, so an empty one is prefixed
  /// too.
  ByteString name(ByteString name) {
    return prefix.concat(name);
  }

  /// Adds the prefix to a key, unless the key is empty.
  ByteString key(ByteString key) {
    return key.isEmpty() ? key : prefix.concat(key);
  }

  private ByteString end(ByteString end) {
    if (end.isEmpty()) {
      return end;
    }
    return end.equals(ZERO) ? rangeEnd() : prefix.concat(end);
  }

  /// Returns the first key after the namespace, or the open end if there is none.
  private ByteString rangeEnd() {
    byte[] bytes = prefix.toByteArray();
    for (int at = bytes.length - 1; at >= 0; at--) {
      if ((bytes[at] & HIGHEST_BYTE) < HIGHEST_BYTE) {
        bytes[at]++;
        return ByteString.copyFrom(bytes, 0, at + 1);
      }
    }
    return ZERO;
  }

  RangeRequest in(RangeRequest request) {
    return request.toBuilder()
        .setKey(key(request.getKey()))
        .setRangeEnd(end(request.getRangeEnd()))
        .build();
  }

  PutRequest in(PutRequest request) {
    return request.toBuilder().setKey(key(request.getKey())).build();
  }

  DeleteRangeRequest in(DeleteRangeRequest request) {
    return request.toBuilder()
        .setKey(key(request.getKey()))
        .setRangeEnd(end(request.getRangeEnd()))
        .build();
  }

  TxnRequest in(TxnRequest request) {
    TxnRequest.Builder inner = request.toBuilder();
    for (Compare.Builder compare : inner.getCompareBuilderList()) {
      compare.setKey(key(compare.getKey())).setRangeEnd(end(compare.getRangeEnd()));
    }
    inner.getSuccessBuilderList().forEach(this::move);
    inner.getFailureBuilderList().forEach(this::move);
    return inner.build();
  }

  private void move(RequestOp.Builder operation) {
    switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> operation.setRequestRange(in(operation.getRequestRange()));
      case REQUEST_PUT -> operation.setRequestPut(in(operation.getRequestPut()));
      case REQUEST_DELETE_RANGE ->
          operation.setRequestDeleteRange(in(operation.getRequestDeleteRange()));
      case REQUEST_TXN -> operation.setRequestTxn(in(operation.getRequestTxn()));
      case REQUEST_NOT_SET -> {}
    }
  }

  /// For a watch, the empty key means the lowest key.
  WatchCreateRequest watched(WatchCreateRequest request) {
    if (isEmpty()) {
      return request;
    }
    ByteString first = request.getKey().isEmpty() ? ZERO : request.getKey();
    return request.toBuilder().setKey(key(first)).setRangeEnd(end(request.getRangeEnd())).build();
  }

  // ---- Responses

  /// Removes the prefix from a key. A key outside the namespace stays unchanged.
  ByteString stripped(ByteString key) {
    return key.startsWith(prefix) ? key.substring(prefix.size()) : key;
  }

  private KeyValue stripped(KeyValue pair) {
    return pair.toBuilder().setKey(stripped(pair.getKey())).build();
  }

  RangeResponse stripped(RangeResponse answer) {
    RangeResponse.Builder outer = answer.toBuilder();
    for (int i = 0; i < outer.getKvsCount(); i++) {
      outer.setKvs(i, stripped(outer.getKvs(i)));
    }
    return outer.build();
  }

  PutResponse stripped(PutResponse answer) {
    return answer.hasPrevKv()
        ? answer.toBuilder().setPrevKv(stripped(answer.getPrevKv())).build()
        : answer;
  }

  DeleteRangeResponse stripped(DeleteRangeResponse answer) {
    DeleteRangeResponse.Builder outer = answer.toBuilder();
    for (int i = 0; i < outer.getPrevKvsCount(); i++) {
      outer.setPrevKvs(i, stripped(outer.getPrevKvs(i)));
    }
    return outer.build();
  }

  TxnResponse stripped(TxnResponse answer) {
    TxnResponse.Builder outer = answer.toBuilder();
    outer.getResponsesBuilderList().forEach(this::strip);
    return outer.build();
  }

  private void strip(ResponseOp.Builder answer) {
    switch (answer.getResponseCase()) {
      case RESPONSE_RANGE -> answer.setResponseRange(stripped(answer.getResponseRange()));
      case RESPONSE_PUT -> answer.setResponsePut(stripped(answer.getResponsePut()));
      case RESPONSE_DELETE_RANGE ->
          answer.setResponseDeleteRange(stripped(answer.getResponseDeleteRange()));
      case RESPONSE_TXN -> answer.setResponseTxn(stripped(answer.getResponseTxn()));
      case RESPONSE_NOT_SET -> {}
    }
  }

  Event stripped(Event event) {
    Event.Builder outer = event.toBuilder().setKv(stripped(event.getKv()));
    if (event.hasPrevKv()) {
      outer.setPrevKv(stripped(event.getPrevKv()));
    }
    return outer.build();
  }

  /// Keeps only the lease's keys that are in the namespace.
  LeaseTimeToLiveResponse stripped(LeaseTimeToLiveResponse answer) {
    LeaseTimeToLiveResponse.Builder outer = answer.toBuilder().clearKeys();
    for (ByteString key : answer.getKeysList()) {
      if (key.startsWith(prefix)) {
        outer.addKeys(stripped(key));
      }
    }
    return outer.build();
  }

  RangeStreamResponse stripped(RangeStreamResponse answer) {
    return answer.toBuilder().setRangeResponse(stripped(answer.getRangeResponse())).build();
  }

  // ---- Locks and elections

  LeaderKey in(LeaderKey leader) {
    return leader.toBuilder().setName(name(leader.getName())).setKey(key(leader.getKey())).build();
  }

  CampaignResponse stripped(CampaignResponse answer) {
    if (!answer.hasLeader()) {
      return answer;
    }
    LeaderKey leader = answer.getLeader();
    return answer.toBuilder()
        .setLeader(
            leader.toBuilder()
                .setName(stripped(leader.getName()))
                .setKey(stripped(leader.getKey())))
        .build();
  }

  LeaderResponse stripped(LeaderResponse answer) {
    KeyValue pair = answer.getKv();
    return answer.hasKv()
        ? answer.toBuilder().setKv(pair.toBuilder().setKey(stripped(pair.getKey()))).build()
        : answer;
  }
}
