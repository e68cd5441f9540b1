package io.kvorum.node.transport.logging;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// Sends datagrams to a unix socket, such as systemd's. The JDK does not support those.
public final class UnixDatagram {

  private UnixDatagram() {}

  /// Sends one datagram.
  ///
  /// @param place a path, or `@` and a name in the abstract namespace
  public static void send(String place, byte[] message) throws IOException {
    if (!Epoll.isAvailable()) {
      throw new IOException(
          "unix datagram sockets are not supported on this platform: "
              + Epoll.unavailabilityCause());
    }
    byte[] path = place.replaceFirst("^@", "\0").getBytes(StandardCharsets.UTF_8);
    Socket socket = Socket.newSocketDomainDgram();
    try {
      ByteBuffer bytes = ByteBuffer.allocateDirect(message.length).put(message);
      if (socket.sendToDomainSocket(bytes, 0, message.length, path) < message.length) {
        throw new IOException("the socket's queue is full");
      }
    } finally {
      socket.close();
    }
  }
}
