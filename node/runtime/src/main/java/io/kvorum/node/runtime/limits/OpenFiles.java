package io.kvorum.node.runtime.limits;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// How many files this process may have open at once, and for whom they are. A connection is a
/// file, too, and a log or a store that can't open one more ends the member: so connections are
/// refused before that.
public record OpenFiles(long allowed) {

  private static final String LIMIT = "Max open files";

  /// For libraries, the log, listeners, and connections that the member opens: some 110 at rest.
  private static final int OWN = 200;

  /// The store closes files when it needs others; and members are few, but strangers may call.
  private static final int MIN_SHARE = 50;

  private static final int MAX_SHARE = 1_024;

  private static final int MIN_CLIENTS = 10;

  /// Those of this process; where nobody tells, there is no limit.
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

  /// For the store, and as many for the connections that the peer port accepts.
  public int share() {
    return Math.clamp(allowed / 8, MIN_SHARE, MAX_SHARE);
  }

  /// Connections that the ports for clients accept, all of them together.
  public int ofClients() {
    return Math.clamp(allowed - OWN - 2L * share(), MIN_CLIENTS, Integer.MAX_VALUE);
  }
}
