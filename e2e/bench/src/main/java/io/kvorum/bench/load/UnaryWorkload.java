package io.kvorum.bench.load;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.SplittableRandom;

/// Sends unary calls of one kind, or of two kinds mixed at random.
public final class UnaryWorkload implements BenchWorkload {

  private final Connections connections;
  private final List<RequestTemplate> kinds;
  private final double shareOfFirst;
  private final SplittableRandom random = new SplittableRandom(42);

  public UnaryWorkload(Connections connections, RequestTemplate requests) {
    this(connections, List.of(requests), 1);
  }

  private UnaryWorkload(Connections connections, List<RequestTemplate> kinds, double shareOfFirst) {
    this.connections = connections;
    this.kinds = kinds;
    this.shareOfFirst = shareOfFirst;
  }

  /// A workload of two kinds of request.
  ///
  /// @param shareOfFirst the fraction of requests that are of the first kind, between 0 and 1
  public static UnaryWorkload mixed(
      Connections connections, RequestTemplate first, RequestTemplate second, double shareOfFirst) {
    return new UnaryWorkload(connections, List.of(first, second), shareOfFirst);
  }

  @Override
  public List<String> kinds() {
    return kinds.size() == 1 ? List.of() : kinds.stream().map(RequestTemplate::name).toList();
  }

  @Override
  public void send(int client, long sequence, Reply reply) {
    int kind = kinds.size() == 1 || random.nextDouble() < shareOfFirst ? 0 : 1;
    RequestTemplate requests = kinds.get(kind);
    LoadKeys keys = requests.keys();
    long key = keys.sequential() ? sequence % keys.space() : random.nextLong(keys.space());
    ClientCall<byte[], Integer> call =
        connections.channel(client).newCall(requests.method(), CallOptions.DEFAULT);
    call.start(new Answer(requests, kind, key, reply), new Metadata());
    call.request(2);
    call.sendMessage(requests.request(key));
    call.halfClose();
  }

  private static final class Answer extends ClientCall.Listener<Integer> {
    private final RequestTemplate requests;
    private final int kind;
    private final long key;
    private final Reply reply;
    private int responseBytes;

    Answer(RequestTemplate requests, int kind, long key, Reply reply) {
      this.requests = requests;
      this.kind = kind;
      this.key = key;
      this.reply = reply;
    }

    @Override
    public void onMessage(Integer bytes) {
      responseBytes = bytes;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk()) {
        reply.failed(status.getCode() + ": " + status.getDescription());
      } else if (responseBytes < requests.minResponseBytes()) {
        reply.failed("key not found; write the keys first with bench put --sequential-keys");
      } else {
        requests.answered().accept(key);
        reply.succeeded(kind);
      }
    }
  }
}
