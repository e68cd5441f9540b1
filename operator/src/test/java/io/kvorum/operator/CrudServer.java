package io.kvorum.operator;

import io.fabric8.kubernetes.client.NamespacedKubernetesClient;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.fabric8.mockwebserver.http.Response;
import io.fabric8.mockwebserver.http.WebSocket;
import io.fabric8.mockwebserver.http.WebSocketListener;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/// A running mock API server that stores objects, for tests that watch them.
///
/// fabric8's own deadlocks if a watch is closed during an event: the sender waits for the event
/// loop, which waits for the sender to end. Here the event loop sends the events.
public final class CrudServer extends KubernetesMockServer implements AutoCloseable {
  public CrudServer() {
    this(_ -> Optional.empty());
  }

  /// @param faults sees each request first, on the server's only thread, and may answer it
  CrudServer(Function<RecordedRequest, Optional<MockResponse>> faults) {
    super(new Context(), new MockWebServer(), new HashMap<>(), new Resources(faults), false);
    init();
  }

  @Override
  public NamespacedKubernetesClient createClient() {
    return createClient(new SharedJson());
  }

  @Override
  public void close() {
    destroy();
  }

  private static final class Resources extends KubernetesCrudDispatcher {
    private final Function<RecordedRequest, Optional<MockResponse>> faults;

    Resources(Function<RecordedRequest, Optional<MockResponse>> faults) {
      this.faults = faults;
    }

    @Override
    public MockResponse dispatch(RecordedRequest request) {
      return faults.apply(request).orElseGet(() -> super.dispatch(request));
    }

    /// The mock would find nothing by a field of the spec.
    @Override
    public MockResponse handleGet(String path) {
      return super.handleGet(path.replaceFirst("fieldSelector=spec[^&]*&", ""));
    }

    @Override
    public MockResponse handleWatch(String path) {
      MockResponse response = super.handleWatch(path);
      WebSocketListener watch = response.getWebSocketListener();
      return response.withWebSocketUpgrade(
          new WebSocketListener() {
            @Override
            public void onOpen(WebSocket socket, Response opened) {
              var loop = Objects.requireNonNull(Vertx.currentContext());
              watch.onOpen(new OnEventLoop(socket, loop), opened);
            }

            @Override
            public void onClosed(WebSocket socket, int code, String reason) {
              watch.onClosed(socket, code, reason);
            }

            @Override
            public void onFailure(WebSocket socket, Throwable failure, Response failed) {
              watch.onFailure(socket, failure, failed);
            }
          });
    }
  }

  private record OnEventLoop(WebSocket socket, io.vertx.core.Context loop) implements WebSocket {
    @Override
    public RecordedRequest request() {
      return socket.request();
    }

    @Override
    public boolean send(String text) {
      loop.runOnContext(_ -> socket.send(text));
      return true;
    }

    @Override
    public boolean send(byte[] bytes) {
      throw new UnsupportedOperationException("events are text");
    }

    @Override
    public boolean close(int code, String reason) {
      return socket.close(code, reason);
    }
  }
}
