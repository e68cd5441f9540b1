package io.kvorum.node.net.limits;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Divides the process's open-file limit among its users. Connections count as files, and the
/// member stops if the log or store cannot open one. So connections are rejected before that.
public record OpenFiles(long allowed) {

  private static final String LIMIT = "Max open files";

  /// Reserved for libraries, the log, listeners and outgoing connections: about 110 when idle.
  private static final int OWN = 200;

  /// A small share is enough: the store can close and reopen files, and there are few peers.
  private static final int MIN_SHARE = 50;

  private static final int MAX_SHARE = 1_024;

  private static final int MIN_CLIENTS = 10;

  /// Reads this process's limit. If it is unavailable, there is no limit.
  public static OpenFiles ofProcess() {
    try {
      for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
        if (line.startsWith(LIMIT)) {
          String soft = line.substring(LIMIT.length()).strip().split("\\s+", -1)[0];
          return new OpenFiles(soft.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(soft));
        }
      }
    } catch (IOException _) {
      // Not Linux.
    }
    return new OpenFiles(Long.MAX_VALUE);
  }

  /// The files for the store. The peer port may accept the same number of connections.
  public int share() {
    return Math.clamp(allowed / 8, MIN_SHARE, MAX_SHARE);
  }

  /// The total connections that the client ports accept.
  public int ofClients() {
    return Math.clamp(allowed - OWN - 2L * share(), MIN_CLIENTS, Integer.MAX_VALUE);
  }
}
