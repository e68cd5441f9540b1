package io.kvorum.node.server.http.v2;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.net.json.JsonObjects;
import io.kvorum.node.net.json.JsonTrees;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.MemberUpdateRequest;
import io.kvorum.node.server.api.ClusterService;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.transport.http.BufferedBody;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.Methods;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Handles a membership change under `/v2/members`.
final class V2MembersHandler extends BufferedBody {

  private final V2KeysHandler.Parts parts;
  private final ClusterService members;
  private final HttpCall call;
  private final String id;
  private boolean closed;

  /// @param id the part of the path after `/v2/members/`
  V2MembersHandler(
      V2KeysHandler.Parts parts,
      ClusterService members,
      HttpCall call,
      String id,
      HttpReply reply,
      int maxBodyBytes) {
    super(reply, call.maxBodyBytes(maxBodyBytes));
    this.parts = parts;
    this.members = members;
    this.call = call;
    this.id = id;
  }

  @Override
  protected HttpAnswer busy() {
    return V2Error.internal(ApiError.TOO_MANY_REQUESTS.text()).answer();
  }

  @Override
  protected void tooLong() {
    respond(message(400, "http: request body too large"));
  }

  @Override
  protected void left() {
    closed = true;
  }

  @Override
  protected void whole(byte[] body) {
    AuditLog.scopeOf(parts.backend().audit(), call, Methods.Audit.ADMIN, reply.memory())
        .context()
        .run(() -> change(body));
  }

  private void change(byte[] body) {
    switch (call.method()) {
      case "POST" -> urls(body, this::add);
      case "PUT" -> {
        Long member = memberId();
        if (member != null) {
          urls(body, urls -> update(member, urls));
        }
      }
      default -> {
        Long member = memberId();
        if (member != null) {
          remove(member);
        }
      }
    }
  }

  private @Nullable Long memberId() {
    if (id.isEmpty()) {
      respond(HttpAnswer.text(405, "Method Not Allowed\n"));
      return null;
    }
    Long member = parsedId();
    if (member == null) {
      respond(unknown());
    }
    return member;
  }

  private @Nullable Long parsedId() {
    try {
      return Long.parseUnsignedLong(id, 16);
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private HttpAnswer unknown() {
    Long member = parsedId();
    return member != null && parts.raft().cluster().isRemoved(new MemberId(member))
        ? message(410, "Member permanently removed: " + id)
        : message(404, "No such member: " + id);
  }

  /// Reads `{"peerURLs": [...]}`.
  private void urls(byte[] body, Consumer<List<String>> next) {
    String type = call.header("content-type");
    int semicolon = type.indexOf(';');
    if (semicolon >= 0) {
      type = type.substring(0, semicolon).toLowerCase(Locale.ROOT).strip();
    }
    if (!type.equals("application/json")) {
      respond(message(415, "Bad Content-Type " + type + ", accept application/json"));
      return;
    }
    List<String> urls;
    try {
      urls = JsonTrees.texts(JsonTrees.parse(new String(body, StandardCharsets.UTF_8)), "peerURLs");
    } catch (IllegalArgumentException malformed) {
      String expected = "the body must hold {\"peerURLs\": [\"http://host:port\"]}: ";
      respond(message(400, expected + malformed.getMessage()));
      return;
    }
    next.accept(urls);
  }

  private void add(List<String> urls) {
    var request = MemberAddRequest.newBuilder().addAllPeerURLs(urls).build();
    members.memberAdd(
        request,
        new Answered<MemberAddResponse>(
            response -> respond(HttpAnswer.of(201, HttpAnswer.JSON, json(response.getMember())))));
  }

  private void update(long member, List<String> urls) {
    var request = MemberUpdateRequest.newBuilder().setID(member).addAllPeerURLs(urls).build();
    members.memberUpdate(request, new Answered<>(_ -> respond(HttpAnswer.empty(204))));
  }

  private void remove(long member) {
    var request = MemberRemoveRequest.newBuilder().setID(member).build();
    members.memberRemove(request, new Answered<>(_ -> respond(HttpAnswer.empty(204))));
  }

  private static String json(Member member) {
    return JsonObjects.writeLine(
        fields(
            member.getID(),
            member.getName(),
            member.getPeerURLsList(),
            member.getClientURLsList()));
  }

  static JsonObjects.Fields fields(
      long id, String name, List<String> peerUrls, List<String> clientUrls) {
    return json -> {
      json.writeStringField("id", V2Stats.id(id));
      json.writeStringField("name", name);
      JsonObjects.writeStringsField(json, "peerURLs", peerUrls);
      JsonObjects.writeStringsField(json, "clientURLs", clientUrls);
    };
  }

  static HttpAnswer message(int status, String text) {
    return HttpAnswer.of(
        status, HttpAnswer.JSON, JsonObjects.write(json -> json.writeStringField("message", text)));
  }

  private void respond(HttpAnswer answer) {
    if (!closed) {
      closed = true;
      reply.answer(answer.with(List.of(V2Api.clusterId(parts.raft()))));
    }
  }

  /// Receives the result of the underlying v3 call.
  private final class Answered<T> implements StreamObserver<T> {
    private final Consumer<T> done;

    Answered(Consumer<T> done) {
      this.done = done;
    }

    @Override
    public void onNext(T response) {
      done.accept(response);
    }

    @Override
    public void onError(Throwable failure) {
      String text = Status.fromThrowable(failure).getDescription();
      respond(rejection(text == null ? "" : text));
    }

    @Override
    public void onCompleted() {}

    private HttpAnswer rejection(String text) {
      if (text.equals(ApiError.MEMBER_NOT_FOUND.text())) {
        return unknown();
      }
      if (text.equals(ApiError.MEMBER_EXISTS.text())) {
        return message(409, "membership: ID exists");
      }
      return text.equals(ApiError.PEER_URL_EXISTS.text())
          ? message(409, "membership: peerURL exists")
          : message(500, text.isEmpty() ? "Internal Server Error" : text);
    }
  }
}
