package io.kvorum.suite.hostile;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.SnapshotRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.testkit.hostile.Http2Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/// A request that costs a member memory or time, and its bytes in each protocol.
///
/// @param method the gRPC method; empty for a plain HTTP request
/// @param path the HTTP path, after the verb if that is not POST
record Demand(String method, String path, Message request) {
  /// Prefixes with values of 100 kB, with tiny keys, and with keys that come and go.
  static final String LARGE = "/s/";

  static final String TINY = "/t/";
  static final String PASSING = "/d/";

  enum Protocol {
    GRPC,
    JSON,
    WEBSOCKET
  }

  static Demand any(RandomGenerator random, long oldestRevision) {
    String prefix = List.of(LARGE, LARGE, TINY, PASSING).get(random.nextInt(4));
    RangeRequest range =
        range(prefix)
            .setLimit(List.of(0, 1, 40, 100, 5_000).get(random.nextInt(5)))
            .setSerializable(random.nextBoolean())
            .build();
    RequestOp read = RequestOp.newBuilder().setRequestRange(range).build();
    PutRequest put =
        put(
                "/u/" + random.nextInt(20),
                List.of(100, 7_000, 50_000, 1_400_000).get(random.nextInt(4)))
            .setPrevKv(random.nextBoolean())
            .build();
    RequestOp write = RequestOp.newBuilder().setRequestPut(put("/u/small", 10)).build();
    return switch (random.nextInt(16)) {
      case 0, 1 -> read(range);
      case 2 ->
          read(
              range.toBuilder()
                  .setSortTarget(RangeRequest.SortTarget.MOD)
                  .setSortOrder(RangeRequest.SortOrder.DESCEND)
                  .build());
      case 3 -> new Demand("KV/RangeStream", "", range);
      case 4 -> txn(List.of(read, read));
      case 5 -> txn(List.of(read, write));
      case 6 ->
          txn(
              Collections.nCopies(
                  128, RequestOp.newBuilder().setRequestRange(range(TINY).setLimit(1)).build()));
      case 7, 8 -> new Demand("KV/Put", "/v3/kv/put", put);
      case 9, 10 ->
          watch(create(prefix).setPrevKv(random.nextBoolean()).setFragment(random.nextInt(4) == 0));
      case 11 -> watch(create(prefix).setPrevKv(true).setStartRevision(oldestRevision));
      case 12 -> snapshot();
      case 13 ->
          new Demand(
              "Lease/LeaseLeases", "/v3/lease/leases", LeaseLeasesRequest.getDefaultInstance());
      case 14 -> new Demand("", "PUT /v2/keys/v/" + random.nextInt(20), put);
      default ->
          get(
              List.of(
                      "/metrics",
                      "/v2/keys/v?recursive=true",
                      "/v2/keys/v?wait=true&recursive=true&stream=true")
                  .get(random.nextInt(3)));
    };
  }

  static Demand get(String path) {
    return new Demand("", "GET " + path, PutRequest.getDefaultInstance());
  }

  static Demand read(RangeRequest range) {
    return new Demand("KV/Range", "/v3/kv/range", range);
  }

  static Demand snapshot() {
    return new Demand(
        "Maintenance/Snapshot", "/v3/maintenance/snapshot", SnapshotRequest.getDefaultInstance());
  }

  static Demand watch(WatchCreateRequest.Builder create) {
    return new Demand(
        "Watch/Watch", "/v3/watch", WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  private static Demand txn(List<RequestOp> operations) {
    return new Demand(
        "KV/Txn", "/v3/kv/txn", TxnRequest.newBuilder().addAllSuccess(operations).build());
  }

  static RangeRequest.Builder range(String prefix) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix))
        .setRangeEnd(end(prefix));
  }

  static WatchCreateRequest.Builder create(String prefix) {
    return WatchCreateRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix))
        .setRangeEnd(end(prefix));
  }

  static ByteString end(String prefix) {
    return ByteString.copyFromUtf8(prefix + "~");
  }

  static PutRequest.Builder put(String key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8("v".repeat(bytes)));
  }

  /// Returns what a new connection sends to ask this many times, in that protocol if it can.
  byte[] bytes(Protocol protocol, int times) throws IOException {
    var out = new ByteArrayOutputStream();
    if (method.isEmpty()) {
      String form = "value=" + ((PutRequest) request).getValue().toStringUtf8();
      out.writeBytes(
          http(path, "application/x-www-form-urlencoded", form)
              .repeat(times)
              .getBytes(StandardCharsets.UTF_8));
    } else if (protocol == Protocol.GRPC || path.isEmpty()) {
      Http2Bytes frames = new Http2Bytes().wideWindows();
      byte[] message = request.toByteArray();
      for (int stream = 1; stream < 2 * times; stream += 2) {
        frames
            .call(stream, "etcdserverpb." + method, List.of())
            .message(stream, 0, message.length, message, Http2Bytes.END_STREAM);
      }
      frames.drainTo(out);
    } else if (protocol == Protocol.JSON) {
      out.writeBytes(
          http("POST " + path, "application/json", json(request))
              .repeat(times)
              .getBytes(StandardCharsets.UTF_8));
    } else {
      out.writeBytes(
          ("GET "
                  + path
                  + " HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                  + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
              .getBytes(StandardCharsets.UTF_8));
      byte[] text = json(request).getBytes(StandardCharsets.UTF_8);
      for (int i = 0; i < times; i++) {
        writeFrames(out, text);
      }
    }
    return out.toByteArray();
  }

  /// Writes one WebSocket message in the shortest kind of frame, with a mask of zeros.
  private static void writeFrames(ByteArrayOutputStream out, byte[] text) {
    for (int from = 0; from < text.length; from += 125) {
      int length = Math.min(125, text.length - from);
      out.write((from + length == text.length ? 0x80 : 0) | (from == 0 ? 1 : 0));
      out.write(0x80 | length);
      out.writeBytes(new byte[4]);
      out.write(text, from, length);
    }
  }

  private static String http(String line, String type, String body) {
    return "%s HTTP/1.1\r\nHost: a\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s"
        .formatted(line, type, body.length(), body);
  }

  private static String json(Object value) {
    return switch (value) {
      case Message message ->
          message.getAllFields().entrySet().stream()
              .map(field -> "\"%s\":%s".formatted(field.getKey().getName(), json(field.getValue())))
              .collect(Collectors.joining(",", "{", "}"));
      case List<?> list ->
          list.stream().map(Demand::json).collect(Collectors.joining(",", "[", "]"));
      case ByteString bytes ->
          "\"" + Base64.getEncoder().encodeToString(bytes.toByteArray()) + "\"";
      case Boolean flag -> flag.toString();
      default -> "\"" + value + "\"";
    };
  }

  @Override
  public String toString() {
    return "%s %s (%d bytes)".formatted(method, path, request.getSerializedSize());
  }
}
