package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A write whose outcome is unknown is not sent again.
final class LostAnswerTest {

  private static final int PORT = 2379;

  @ParameterizedTest
  @CsvSource({"put a 1, UNAVAILABLE", "put a 1, CANCELLED", "make-mirror ENDPOINT, UNAVAILABLE"})
  void write_isSentOnce(String command, Status.Code code) throws IOException {
    String address = Loopback.next(PORT);
    var store = new Store(code);
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(address, PORT))
            .addService(store)
            .build()
            .start();
    try {
      String line = "--endpoints=ENDPOINT --command-timeout=2m " + command;
      CommandRun run = CommandRun.of(line.replace("ENDPOINT", address + ":" + PORT).split(" ", -1));
      assertThat(run.errors()).contains("the answer is lost");
      assertThat(store.writes).hasValue(1);
    } finally {
      server.shutdownNow();
    }
  }

  /// Holds one key, and answers every write with an error.
  private static final class Store extends KVGrpc.KVImplBase {
    final AtomicInteger writes = new AtomicInteger();
    private final Status.Code code;

    Store(Status.Code code) {
      this.code = code;
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> client) {
      client.onNext(
          RangeResponse.newBuilder()
              .setHeader(ResponseHeader.newBuilder().setRevision(2))
              .addKvs(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("a")))
              .build());
      client.onCompleted();
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> client) {
      lose(client);
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<TxnResponse> client) {
      lose(client);
    }

    private void lose(StreamObserver<?> client) {
      writes.incrementAndGet();
      client.onError(code.toStatus().withDescription("the answer is lost").asRuntimeException());
    }
  }
}
