package io.kvorum.suite.hostile;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.hostile.Http2Bytes;
import java.util.List;

/// Ways in which a protocol-compliant connection can make a member hold memory.
enum MemoryAttack {
  IDLE_STREAMS,
  LONG_HEADERS,
  /// Long requests of which only the length is sent.
  ANNOUNCED_REQUESTS,
  UNFINISHED_REQUESTS,
  UNFINISHED_ON_PEER_PORT,
  UNREAD_ANSWERS,
  UNREAD_ANSWERS_TO_WRITES,
  UNREAD_EVENTS,
  LONG_WATCH_KEYS;

  /// Of a request, an answer or a key: too short for any limit on single ones.
  static final int BYTES = 60_000;

  /// The key that is read and written, with a value of `BYTES`, and the one that is watched.
  static final String READ = "read";

  static final String WATCHED = "watched";

  private static final String WATCH = "etcdserverpb.Watch/Watch";
  private static final String PUT = "etcdserverpb.KV/Put";

  int port() {
    return this == UNFINISHED_ON_PEER_PORT ? MemberProcess.PEER_PORT : MemberProcess.CLIENT_PORT;
  }

  /// Asks for one piece more.
  void add(Http2Bytes frames, int stream) {
    if (stream == 1) {
      frames.initialWindow(0);
    }
    ByteString key = ByteString.copyFromUtf8(READ);
    switch (this) {
      case IDLE_STREAMS -> frames.call(stream, WATCH, List.of());
      case LONG_HEADERS -> frames.call(stream, WATCH, List.of("token", "t".repeat(15_000)));
      case ANNOUNCED_REQUESTS -> unfinished(frames, stream, PUT, 100_000, 0);
      case UNFINISHED_REQUESTS -> unfinished(frames, stream, PUT, BYTES + 1, BYTES);
      case UNFINISHED_ON_PEER_PORT ->
          unfinished(
              frames, stream, PeerGrpc.getDescribeMethod().getFullMethodName(), BYTES + 1, BYTES);
      case UNREAD_ANSWERS ->
          whole(frames, stream, "etcdserverpb.KV/Range", RangeRequest.newBuilder().setKey(key));
      case UNREAD_ANSWERS_TO_WRITES ->
          whole(
              frames,
              stream,
              PUT,
              PutRequest.newBuilder().setKey(key).setIgnoreValue(true).setPrevKv(true));
      case UNREAD_EVENTS -> whole(frames, stream, WATCH, watch(WATCHED));
      case LONG_WATCH_KEYS -> whole(frames, stream, WATCH, watch("k".repeat(BYTES)));
    }
  }

  private static WatchRequest.Builder watch(String key) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)));
  }

  private static void unfinished(
      Http2Bytes frames, int stream, String method, int announced, int sent) {
    frames.call(stream, method, List.of()).message(stream, 0, announced, new byte[sent], 0);
  }

  private static void whole(
      Http2Bytes frames, int stream, String method, MessageLite.Builder request) {
    byte[] bytes = request.build().toByteArray();
    frames
        .call(stream, method, List.of())
        .message(stream, 0, bytes.length, bytes, Http2Bytes.END_STREAM);
  }
}
