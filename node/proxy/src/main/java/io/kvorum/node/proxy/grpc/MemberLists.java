package io.kvorum.node.proxy.grpc;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Answers `MemberList` with the registered proxies, or with this proxy alone, so that clients keep
/// using proxies.
final class MemberLists implements ServerCallHandler<RawMessage, RawMessage> {

  /// This machine's host name, which etcd's proxies also use as their name.
  private static final String NAME = hostname();

  private final Channel members;
  private final Namespace namespace;
  private final String advertised;
  private final Optional<ProxyConfig.Registration> registration;

  MemberLists(
      Channel members,
      Namespace namespace,
      String advertised,
      Optional<ProxyConfig.Registration> registration) {
    this.members = members;
    this.namespace = namespace;
    this.advertised = advertised;
    this.registration = registration;
  }

  @Override
  public ServerCall.Listener<RawMessage> startCall(
      ServerCall<RawMessage, RawMessage> call, Metadata headers) {
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onHalfClose() {
        if (registration.isPresent()) {
          ask(call, headers, registration.get().prefix());
        } else {
          answer(call, alone(ResponseHeader.getDefaultInstance()));
        }
      }
    };
  }

  /// Asks the kernel. The JDK would look the name up in DNS, on an event loop.
  private static String hostname() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException _) {
      return "localhost";
    }
  }

  private MemberListResponse alone(ResponseHeader header) {
    return MemberListResponse.newBuilder()
        .setHeader(header)
        .addMembers(Member.newBuilder().setName(NAME).addClientURLs(advertised))
        .build();
  }

  private static void answer(ServerCall<RawMessage, RawMessage> call, MemberListResponse answer) {
    call.sendHeaders(new Metadata());
    call.sendMessage(RawMessage.of(answer.toByteArray()));
    call.close(Status.OK, new Metadata());
  }

  private void ask(ServerCall<RawMessage, RawMessage> call, Metadata headers, String prefix) {
    ByteString first = ByteString.copyFromUtf8(prefix + "/");
    ByteString behind = ByteString.copyFromUtf8(prefix + "0");
    ClientCall<RangeRequest, RangeResponse> read =
        members.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
    read.start(
        new ClientCall.Listener<>() {
          private MemberListResponse answer = MemberListResponse.getDefaultInstance();

          @Override
          public void onMessage(RangeResponse range) {
            answer = listed(range);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
              answer(call, answer);
            } else {
              call.close(status, trailers);
            }
          }
        },
        CallerCredentials.of(headers).headers());
    read.request(2);
    read.sendMessage(
        namespace.in(RangeRequest.newBuilder().setKey(first).setRangeEnd(behind).build()));
    read.halfClose();
  }

  private MemberListResponse listed(RangeResponse range) {
    var answer = MemberListResponse.newBuilder().setHeader(range.getHeader());
    for (KeyValue pair : range.getKvsList()) {
      member(pair.getValue()).ifPresent(answer::addMembers);
    }
    return answer.getMembersCount() == 0 ? alone(range.getHeader()) : answer.build();
  }

  /// Parses a proxy's registration. Returns empty if the value is something else.
  private static Optional<Member> member(ByteString value) {
    try {
      JsonNode update = JsonTrees.parse(value.toStringUtf8());
      String address = JsonTrees.text(update, "Addr");
      JsonNode about = JsonTrees.parse(JsonTrees.text(update, "Metadata"));
      return Optional.of(
          Member.newBuilder()
              .setName(JsonTrees.text(about, "name"))
              .addClientURLs(address)
              .build());
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /// Returns a proxy's registration, in the format that etcd's clients read.
  static String value(String advertised) {
    String about = JsonTrees.write(JsonTrees.newObject().put("name", NAME));
    return JsonTrees.write(
        JsonTrees.newObject().put("Op", 0).put("Addr", advertised).put("Metadata", about));
  }
}
