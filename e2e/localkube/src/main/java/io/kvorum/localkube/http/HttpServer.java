package io.kvorum.localkube.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An HTTPS server with a virtual thread for each connection.
///
/// The JDK's server is not enough: a watch must notice at once that its client has disconnected,
/// and the fabric8 client watches over WebSockets.
public final class HttpServer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

  private static final int BACKLOG = 200;

  /// Far more than one machine's clients need.
  private static final int MAX_CONNECTIONS = 5_000;

  /// Answers requests.
  public interface Handler {
    void handle(HttpRequest request, HttpResponder exchange)
        throws IOException, InterruptedException;
  }

  private final ServerSocket listener;
  private final Handler handler;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();

  public HttpServer(SSLContext tls, InetAddress address, int port, Handler handler)
      throws IOException {
    this.handler = handler;
    this.listener = tls.getServerSocketFactory().createServerSocket();
    listener.setReuseAddress(true);
    listener.bind(new InetSocketAddress(address, port), BACKLOG);
    Thread.ofPlatform().daemon().name("api-accept").start(this::accept);
  }

  public int port() {
    return listener.getLocalPort();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket socket = listener.accept();
        if (open.size() >= MAX_CONNECTIONS) {
          socket.close();
          continue;
        }
        open.add(socket);
        Thread.ofVirtual().name("api").start(() -> serve(socket));
      } catch (IOException e) {
        if (!listener.isClosed()) {
          LOG.warn("cannot accept a connection: {}", e.toString());
        }
      }
    }
  }

  private void serve(Socket socket) {
    try {
      new HttpsConnection(socket, handler).run();
    } catch (IOException e) {
      // The client disconnected before its first request.
    } finally {
      open.remove(socket);
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
      for (Socket socket : open) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the API's sockets", e);
    }
  }
}
