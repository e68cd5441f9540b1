package io.kvorum.node.server;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.net.process.Signals;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.Semaphore;

/// `kvorum node suspend`: keeps a container alive without its member. The image has no shell and no
/// `sleep` that could do it.
final class SuspendedMember {
  private static final String HELP =
      """
      Usage:

        kvorum node suspend

      Waits for SIGTERM instead of running a member, so that you can inspect the member's volume.
      It opens no file and no port, and ignores all other flags and variables.
      """;

  private static final String GREETING =
      """
      This member is suspended: the store does not run, and its data directory is not open.
      To see what the directory holds, run in this container: ctl inspect --data-dir DIRECTORY
      To start it again on Kubernetes, run: kubectl kvorum resume MEMBER
      """;

  private SuspendedMember() {}

  static boolean handles(List<String> words) {
    return !words.isEmpty() && words.getFirst().equals("suspend");
  }

  static ExitCode run(List<String> words, PrintStream out) {
    if (words.stream().anyMatch(word -> word.matches("--?h(elp)?"))) {
      out.print(HELP);
      return ExitCode.GRACEFUL;
    }
    var stop = new Semaphore(0);
    Signals.listen(_ -> stop.release());
    out.print(GREETING);
    out.flush();
    stop.acquireUninterruptibly();
    return ExitCode.GRACEFUL;
  }
}
