package io.kvorum.node.server.cluster.peer;

import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// What stands before a member in a mesh or behind a load balancer: it accepts connections whether
/// the member listens or not. Those that come too early it holds for ever.
public final class Sidecar implements AutoCloseable {
  private static final int PORT = 2380;

  private final ServerSocket listener;
  private final InetSocketAddress member;
  private final Queue<Socket> held = new ConcurrentLinkedQueue<>();
  private final Queue<Socket> passed = new ConcurrentLinkedQueue<>();

  public Sidecar(InetSocketAddress member) throws IOException {
    this.member = member;
    listener = new ServerSocket(PORT, 0, InetAddress.ofLiteral(Loopback.next(PORT)));
    Thread.ofVirtual().start(this::accept);
  }

  public String url() {
    return "http://" + listener.getInetAddress().getHostAddress() + ":" + PORT;
  }

  /// How many connections have come too early.
  public int held() {
    return held.size();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        try {
          pass(client, new Socket(member.getAddress(), member.getPort()));
        } catch (IOException rejected) {
          held.add(client);
        }
      } catch (IOException closed) {
        return;
      }
    }
  }

  private void pass(Socket client, Socket server) {
    passed.add(client);
    passed.add(server);
    Thread.ofVirtual().start(() -> copy(client, server));
    Thread.ofVirtual().start(() -> copy(server, client));
  }

  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException ended) {
      // So is the other direction.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : held) {
      socket.close();
    }
    for (Socket socket : passed) {
      socket.close();
    }
  }
}
