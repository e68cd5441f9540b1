package io.kvorum.node.transport.port;

import io.kvorum.node.config.Url;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// A socket to listen on, and whether it accepts plaintext, TLS or both.
///
/// @param name its name in error messages
public record Listener(String name, SocketAddress address, boolean plain, boolean secure) {

  /// The file type mask of a mode (`S_IFMT`), and the type of a socket (`S_IFSOCK`).
  private static final int FILE_TYPE = 0170000;

  private static final int SOCKET = 0140000;

  /// Returns one listener per socket. Duplicates and URLs that differ only in scheme share one.
  public static List<Listener> of(List<Url> urls) {
    var bySocket = new LinkedHashMap<SocketAddress, Listener>();
    for (Url url : urls) {
      var one = new Listener(url.text(), address(url), !url.secure(), url.secure());
      bySocket.merge(one.address, one, Listener::with);
    }
    return new ArrayList<>(bySocket.values());
  }

  private Listener with(Listener other) {
    String both = name.equals(other.name) ? name : name + "," + other.name;
    return new Listener(both, address, plain || other.plain, secure || other.secure);
  }

  private static SocketAddress address(Url url) {
    return url.isUnix() ? UnixDomainSocketAddress.of(url.host()) : networkAddress(url);
  }

  /// The socket address of a listen URL, whose host is an address or localhost.
  public static InetSocketAddress networkAddress(Url url) {
    InetAddress address =
        url.host().equals("localhost")
            ? InetAddress.ofLiteral("127.0.0.1")
            : InetAddress.ofLiteral(url.host());
    return new InetSocketAddress(address, url.port());
  }

  /// Fails if the socket is in use. It deletes a stale unix socket, but no other kind of file.
  public void requireFree() throws IOException {
    if (address instanceof UnixDomainSocketAddress unix) {
      removeLeftover(unix.getPath());
    } else {
      try (var socket = ServerSocketChannel.open()) {
        socket.bind(address);
      }
    }
  }

  private void removeLeftover(Path file) throws IOException {
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    int mode = (int) Files.getAttribute(file, "unix:mode", LinkOption.NOFOLLOW_LINKS);
    if ((mode & FILE_TYPE) != SOCKET) {
      throw new BindException("the file exists and is not a socket");
    }
    try (var client = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      client.connect(address);
    } catch (ConnectException nobodyListens) {
      Files.delete(file);
      return;
    }
    throw new BindException("Address already in use");
  }
}
