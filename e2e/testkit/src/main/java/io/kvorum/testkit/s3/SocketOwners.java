package io.kvorum.testkit.s3;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Tells from Linux's tables of sockets which user has opened a local IPv4 connection.
final class SocketOwners {

  /// Java's sockets are in the second table, also for IPv4, unless the machine has no IPv6.
  private static final List<Path> TABLES =
      List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"));

  /// A table is read in pieces, so a row can be missed while other sockets are closed.
  private static final int MAX_READS = 5;

  private static final int LOCAL = 1;
  private static final int REMOTE = 2;
  private static final int USER = 7;
  private static final int INODE = 9;

  private SocketOwners() {}

  /// Whether the client's end is open, and belongs to the user of this process.
  static boolean isOfThisUser(InetSocketAddress client, InetSocketAddress server)
      throws IOException {
    String self = Files.getAttribute(Path.of("/proc/self"), "unix:uid").toString();
    for (int read = 0; read < MAX_READS; read++) {
      for (Path table : TABLES) {
        Optional<String> owner = owner(table, text(client), text(server));
        if (owner.isPresent()) {
          return Integer.parseUnsignedInt(owner.get()) == Integer.parseInt(self);
        }
      }
    }
    return false;
  }

  /// A socket that was closed has no inode, and is listed as root's.
  private static Optional<String> owner(Path table, String local, String remote)
      throws IOException {
    if (!Files.exists(table)) {
      return Optional.empty();
    }
    try (Stream<String> rows = Files.lines(table)) {
      return rows.filter(row -> row.contains(local))
          .map(row -> row.strip().split(" +", -1))
          .filter(row -> row[LOCAL].endsWith(local) && row[REMOTE].endsWith(remote))
          .filter(row -> !row[INODE].equals("0"))
          .map(row -> row[USER])
          .findFirst();
    }
  }

  private static String text(InetSocketAddress address) {
    var bytes = ByteBuffer.wrap(address.getAddress().getAddress()).order(ByteOrder.nativeOrder());
    return "%08X:%04X".formatted(bytes.getInt(), address.getPort());
  }
}
