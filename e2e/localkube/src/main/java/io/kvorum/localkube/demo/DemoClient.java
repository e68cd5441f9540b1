package io.kvorum.localkube.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.localkube.json.Json;
import io.kvorum.node.client.ChannelFactory;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.ClientTls;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// A client of one member.
final class DemoClient implements AutoCloseable {

  private static final long CALL_SECONDS = 5;

  /// Enough attempts to outlast a leader election.
  private static final int MAX_ATTEMPTS = 10;

  private static final ChannelFactory CHANNELS =
      new ChannelFactory("demo-io", ChannelFactory.Timeouts.DEFAULT);

  private final ManagedChannel channel;
  private final KVGrpc.KVBlockingStub keys;

  DemoClient(String address, int port, SslContext tls) {
    // The members' certificate is valid for localhost.
    this.channel = CHANNELS.connect(new ClientEndpoint(address, port), tls, "localhost");
    this.keys = KVGrpc.newBlockingStub(channel);
  }

  /// TLS with the files of a cluster's Secret for applications.
  static SslContext tls(JsonNode secret) throws IOException, GeneralSecurityException {
    return new ClientTls(
            ClientTls.Verification.AS_ETCD,
            Pem.certificates(file(secret, "ca.crt")),
            Pem.certificates(file(secret, "tls.crt")),
            Pem.privateKey(file(secret, "tls.key")))
        .context(SslProvider.JDK);
  }

  private static String file(JsonNode secret, String key) {
    return new String(
        Base64.getDecoder().decode(Json.text(secret, "data", key)), StandardCharsets.UTF_8);
  }

  private interface Call<T> {
    T on(KVGrpc.KVBlockingStub keys);
  }

  private <T> T retrying(Call<T> call) {
    for (int attempt = 1; ; attempt++) {
      try {
        return call.on(keys.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS).withWaitForReady());
      } catch (StatusRuntimeException e) {
        Status.Code code = e.getStatus().getCode();
        boolean passing = code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
        if (!passing || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /// Writes a key synchronously. Retries are safe, because a duplicate put does no harm here.
  void put(String key, String value) {
    var request = PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
    retrying(stub -> stub.put(request));
  }

  /// Reads all keys with a prefix, with a linearizable read.
  Map<String, String> all(String prefix) {
    ByteString from = bytes(prefix);
    byte[] end = from.toByteArray();
    end[end.length - 1]++;
    var request =
        RangeRequest.newBuilder().setKey(from).setRangeEnd(ByteString.copyFrom(end)).build();
    RangeResponse response = retrying(stub -> stub.range(request));
    Map<String, String> found = new TreeMap<>();
    for (KeyValue each : response.getKvsList()) {
      found.put(each.getKey().toStringUtf8(), each.getValue().toStringUtf8());
    }
    return found;
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFrom(text, StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
