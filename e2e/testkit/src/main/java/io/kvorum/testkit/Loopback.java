package io.kvorum.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Allocates unused loopback addresses (`127.x.y.z`), so that each program under test can use the
/// standard ports, whatever else runs on the machine.
///
/// A process reserves a whole subnet `127.x.y` by listening on its last address. The operating
/// system then keeps other processes from reserving it, and frees it when the process exits.
/// Addresses on which a killed run left a listener are skipped.
public final class Loopback {

  private static final int FIRST_NET = 64;
  private static final int NETS = 128;
  private static final int LAST_HOST = 250;

  /// The host number of the address that reserves a subnet.
  private static final int CLAIM_HOST = 254;

  private static final int CLAIM_PORT = 9_254;

  private static final Duration CLOSE_BOUND = Duration.ofSeconds(30);

  /// Held open until the process ends.
  private static final List<ServerSocket> claims = new ArrayList<>();

  private static int net = -1;
  private static int host = LAST_HOST;

  private Loopback() {}

  /// A new address on which all the given ports are free.
  public static synchronized String next(int... ports) {
    while (true) {
      if (host == LAST_HOST) {
        claimNet();
        host = 0;
      }
      host++;
      String address = address(host);
      if (isFree(address, ports)) {
        return address;
      }
    }
  }

  /// Waits until the port of a stopped server refuses connections, and another server can have it.
  /// The JDK closes a listener only at its selector's next turn, which may come after the server
  /// has terminated.
  public static void awaitFree(String address, int port) {
    Await.until("%s:%d is free".formatted(address, port), CLOSE_BOUND, () -> isFree(address, port));
  }

  private static void claimNet() {
    while (++net < NETS * 256) {
      if (claim(address(CLAIM_HOST))) {
        return;
      }
    }
    throw new IllegalStateException("every loopback net is claimed by another process");
  }

  private static boolean claim(String address) {
    try {
      claims.add(listen(address, CLAIM_PORT));
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  private static String address(int host) {
    return "127.%d.%d.%d".formatted(FIRST_NET + net / 256, net % 256, host);
  }

  private static boolean isFree(String address, int... ports) {
    for (int port : ports) {
      try {
        listen(address, port).close();
      } catch (IOException taken) {
        return false;
      }
    }
    return true;
  }

  private static ServerSocket listen(String address, int port) throws IOException {
    var socket = new ServerSocket();
    try {
      socket.bind(new InetSocketAddress(InetAddress.ofLiteral(address), port));
      return socket;
    } catch (IOException taken) {
      socket.close();
      throw taken;
    }
  }
}
