package io.kvorum.node.discovery;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Stores tokens and registrations in the key layout of etcd's v3 discovery, so one token serves
/// both protocols. All keys of a token share its lease.
final class DiscoveryRegistry {

  static final String PREFIX = "/_etcd/registry/";

  /// The limit of registrations per token, including members that arrive too late.
  static final int MAX_MEMBERS = 100;

  /// Long enough to be unguessable.
  private static final int TOKEN_BYTES = 16;

  private static final SecureRandom RANDOM = new SecureRandom();

  private final Client client;

  DiscoveryRegistry(Client client) {
    this.client = client;
  }

  /// A token's keys at one revision.
  ///
  /// @param size the expected cluster size; empty if the token does not exist
  /// @param members the earliest first
  record Snapshot(long revision, Optional<KeyValue> size, List<KeyValue> members) {
    Snapshot {
      members = List.copyOf(members);
    }
  }

  /// The result of a registration.
  sealed interface Registration {
    record Done(long revision, Optional<KeyValue> previous) implements Registration {}

    record Exists(long revision) implements Registration {}

    record NoToken(long revision) implements Registration {}

    record Full(long revision) implements Registration {}
  }

  /// The result of a removal.
  record Removal(long revision, Optional<KeyValue> previous) {}

  /// Creates a token that expires after `life`.
  String create(int size, Duration life) throws ClientFailure, IOException {
    var bytes = new byte[TOKEN_BYTES];
    RANDOM.nextBytes(bytes);
    String token = HexFormat.of().formatHex(bytes);
    var grant = LeaseGrantRequest.newBuilder().setTTL(life.toSeconds()).build();
    long lease = client.write(LeaseGrpc.getLeaseGrantMethod(), grant).getID();
    ByteString key = sizeKey(token);
    TxnResponse response =
        commit(
            TxnRequest.newBuilder()
                .addCompare(absent(key))
                .addSuccess(put(key, "" + size, lease))
                .build());
    if (!response.getSucceeded()) {
      throw ClientFailure.error("the generated token already exists");
    }
    return token;
  }

  Snapshot read(String token) throws ClientFailure, IOException {
    var request =
        TxnRequest.newBuilder()
            .addSuccess(range(RangeRequest.newBuilder().setKey(sizeKey(token))))
            .addSuccess(
                range(
                    KeySpan.prefix(ByteString.copyFromUtf8(membersPrefix(token)))
                        .range()
                        .setLimit(MAX_MEMBERS + 1)))
            .build();
    TxnResponse response = client.read(KVGrpc.getTxnMethod(), request);
    return new Snapshot(
        response.getHeader().getRevision(),
        response.getResponses(0).getResponseRange().getKvsList().stream().findFirst(),
        response.getResponses(1).getResponseRange().getKvsList().stream()
            .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
            .toList());
  }

  /// Registers a member.
  ///
  /// @param onlyNew whether to keep an existing registration with the same ID
  Registration register(String token, String id, String value, boolean onlyNew)
      throws ClientFailure, IOException {
    Snapshot before = read(token);
    if (before.size().isEmpty()) {
      return new Registration.NoToken(before.revision());
    }
    KeyValue size = before.size().get();
    ByteString key = memberKey(token, id);
    boolean known = before.members().stream().anyMatch(member -> member.getKey().equals(key));
    if (!known && before.members().size() >= MAX_MEMBERS) {
      return new Registration.Full(before.revision());
    }
    TxnRequest.Builder request =
        TxnRequest.newBuilder()
            .addCompare(created(size.getKey(), size.getCreateRevision()))
            .addSuccess(put(key, value, size.getLease()))
            .addFailure(range(RangeRequest.newBuilder().setKey(size.getKey())));
    if (onlyNew) {
      request.addCompare(absent(key));
    }
    TxnResponse response = commit(request.build());
    long revision = response.getHeader().getRevision();
    if (response.getSucceeded()) {
      var put = response.getResponses(0).getResponsePut();
      return new Registration.Done(
          revision, put.hasPrevKv() ? Optional.of(put.getPrevKv()) : Optional.empty());
    }
    return response.getResponses(0).getResponseRange().getKvsCount() == 0
        ? new Registration.NoToken(revision)
        : new Registration.Exists(revision);
  }

  Removal remove(String token, String id) throws ClientFailure, IOException {
    var request =
        DeleteRangeRequest.newBuilder().setKey(memberKey(token, id)).setPrevKv(true).build();
    var response = client.write(KVGrpc.getDeleteRangeMethod(), request);
    return new Removal(
        response.getHeader().getRevision(), response.getPrevKvsList().stream().findFirst());
  }

  private TxnResponse commit(TxnRequest request) throws ClientFailure, IOException {
    return client.write(KVGrpc.getTxnMethod(), request);
  }

  private static Compare absent(ByteString key) {
    return created(key, 0);
  }

  private static Compare created(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.CREATE)
        .setResult(Compare.CompareResult.EQUAL)
        .setCreateRevision(revision)
        .build();
  }

  private static RequestOp put(ByteString key, String value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(lease)
                .setPrevKv(true))
        .build();
  }

  private static RequestOp range(RangeRequest.Builder range) {
    return RequestOp.newBuilder().setRequestRange(range).build();
  }

  private static ByteString sizeKey(String token) {
    return ByteString.copyFromUtf8(PREFIX + token + "/_config/size");
  }

  static String membersPrefix(String token) {
    return PREFIX + token + "/members/";
  }

  private static ByteString memberKey(String token, String id) {
    return ByteString.copyFromUtf8(membersPrefix(token) + id);
  }
}
