package io.kvorum.node.server;

import io.kvorum.node.config.ConfigNotice;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.node.config.NodeConfigReader.Request;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.process.Signals;
import io.kvorum.node.server.cluster.peer.ClusterProbe;
import io.kvorum.node.server.member.Member;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Logs;
import io.kvorum.node.transport.process.ProcessExit;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.util.List;
import java.util.Map;

/// Reads the command line, sets up logging and signal handlers, and runs a [Node].
final class NodeLauncher {

  /// A documentation address. Connecting a datagram socket to it sends nothing and only consults
  /// the routing table.
  private static final InetSocketAddress ANYWHERE =
      new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 9);

  private final Member.Start start;
  private final ClusterProbe probe;

  NodeLauncher(Member.Start start, ClusterProbe probe) {
    this.start = start;
    this.probe = probe;
  }

  /// Runs the command line and returns the exit code of the process.
  ExitCode run(List<String> arguments, Map<String, String> environment) {
    try {
      return switch (NodeConfigReader.read(arguments, environment, NodeLauncher::defaultRoute)) {
        case Request.Print(String text) -> {
          System.out.print(text);
          yield ExitCode.GRACEFUL;
        }
        case Request.Run(NodeConfig config, List<ConfigNotice> notices) -> run(config, notices);
      };
    } catch (StartFailure e) {
      if (e.exitCode() != ExitCode.UNKNOWN_FLAG) {
        Logs.openIfClosed();
        return ProcessExit.logReason(e);
      }
      System.err.println("kvorum node: " + e.getMessage() + "; kvorum node --help lists the flags");
      return e.exitCode();
    }
  }

  private ExitCode run(NodeConfig config, List<ConfigNotice> notices) {
    Logs.configure(config.logging());
    var node = new Node(config, Machine.ofProcess(), start, probe, ProcessExit::logReason);
    Signals.listen(signal -> onSignal(node, signal));
    ProcessExit.onUncaught(failure -> {
      // A failure of the warm-up's scratch cluster must not stop the member.
      if (!Logs.isMuted()) {
        node.fail(failure);
      }
    });
    return node.run(notices);
  }

  private static void onSignal(Node node, int signal) {
    ProcessExit.onStopSignal(node.stop(signal), signal);
    if (node.isStarting()) {
      ProcessExit.logSignal(signal);
      ProcessExit.now(ExitCode.GRACEFUL.code());
    }
  }

  private static String defaultRoute() {
    try (var socket = new DatagramSocket()) {
      socket.connect(ANYWHERE);
      InetAddress local = socket.getLocalAddress();
      return local.isAnyLocalAddress() || local.isLoopbackAddress() ? "" : local.getHostAddress();
    } catch (SocketException | java.io.UncheckedIOException _) {
      return "";
    }
  }
}
