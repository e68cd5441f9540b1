package io.kvorum.suite.hostile;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.PutResponse;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.random.RandomGenerator;

/// Connections that all make the same [Demand], and take their responses at the same pace.
final class Crowd implements AutoCloseable {
  private static final Duration SLOW_PAUSE = Duration.ofMillis(200);

  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final List<ManagedChannel> channels = new CopyOnWriteArrayList<>();
  private final String description;

  enum Pace {
    READS,
    SLOW,
    STALLED,
    /// It sends most of its requests, and then nothing.
    MUTE
  }

  /// @param times how often each connection asks, without waiting for a response
  Crowd(String host, Demand demand, Demand.Protocol protocol, Pace pace, int connections, int times)
      throws IOException {
    description =
        "%d connections ask %d times for %s by %s: %s"
            .formatted(connections, times, demand, protocol, pace);
    // Raw frames ignore flow control, so large requests need a real client.
    if (protocol == Demand.Protocol.GRPC && demand.method().equals("KV/Put") && pace != Pace.MUTE) {
      for (int i = 0; i < Math.min(connections, 5); i++) {
        put(host, (PutRequest) demand.request(), pace, times);
      }
      return;
    }
    byte[] bytes = demand.bytes(protocol, times);
    for (int i = 0; i < connections; i++) {
      var socket = new Socket();
      sockets.add(socket);
      socket.setReceiveBufferSize(64 << 10);
      socket.setSendBufferSize(64 << 10);
      socket.connect(new InetSocketAddress(host, MemberProcess.CLIENT_PORT));
      inBackground(() ->
          socket
              .getOutputStream()
              .write(bytes, 0, pace == Pace.MUTE ? bytes.length / 10 * 9 : bytes.length));
      if (pace == Pace.READS || pace == Pace.SLOW) {
        inBackground(() -> read(socket.getInputStream(), pace));
      }
    }
  }

  static Crowd any(String host, RandomGenerator random, long oldestRevision) throws IOException {
    Demand demand = Demand.any(random, oldestRevision);
    int connections = List.of(1, 5, 20, 100).get(random.nextInt(4));
    int times = Math.min(List.of(1, 10, 500).get(random.nextInt(3)), 1_000 / connections);
    return new Crowd(
        host,
        demand,
        List.of(Demand.Protocol.values()).get(random.nextInt(3)),
        List.of(Pace.values()).get(random.nextInt(4)),
        connections,
        Math.min(times, (30 << 20) / (1 + demand.request().getSerializedSize())));
  }

  private void put(String host, PutRequest request, Pace pace, int times) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(host, MemberProcess.CLIENT_PORT).usePlaintext().build();
    channels.add(channel);
    for (int i = 0; i < times; i++) {
      ClientCall<PutRequest, PutResponse> call =
          channel.newCall(KVGrpc.getPutMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(request);
      call.halfClose();
      if (pace == Pace.READS) {
        call.request(1);
      }
    }
  }

  private static void read(InputStream in, Pace pace) throws IOException {
    byte[] buffer = new byte[64 << 10];
    while (in.read(buffer) >= 0) {
      if (pace == Pace.SLOW) {
        Pacing.pause(SLOW_PAUSE);
      }
    }
  }

  private interface Transfer {
    void run() throws IOException;
  }

  private static void inBackground(Transfer transfer) {
    Thread.ofVirtual()
        .start(() -> {
          try {
            transfer.run();
          } catch (IOException _) {
            // Either side may close the connection.
          }
        });
  }

  @Override
  public void close() throws IOException {
    channels.forEach(ManagedChannel::shutdownNow);
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Override
  public String toString() {
    return description;
  }
}
