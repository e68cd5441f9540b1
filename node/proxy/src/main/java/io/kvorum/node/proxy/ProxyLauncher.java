package io.kvorum.node.proxy;

import io.kvorum.node.config.ConfigNotice;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.config.ProxyConfigReader;
import io.kvorum.node.config.ProxyConfigReader.Request;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.Version;
import io.kvorum.node.net.process.Signals;
import io.kvorum.node.proxy.grpc.GrpcProxy;
import io.kvorum.node.proxy.tcp.TcpGateway;
import io.kvorum.node.transport.logging.Logs;
import io.kvorum.node.transport.process.ProcessExit;
import io.kvorum.node.transport.process.SystemdNotify;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the gRPC proxy or the TCP gateway as a process: reads the command line, handles signals and
/// returns the exit code.
public final class ProxyLauncher {

  private ProxyLauncher() {}

  /// Runs the command line and returns the exit code of the process.
  public static ExitCode run(List<String> arguments) {
    try {
      return switch (ProxyConfigReader.read(arguments)) {
        case Request.Print(String text) -> {
          System.out.print(text);
          yield ExitCode.GRACEFUL;
        }
        case Request.Run(ProxyConfig config, List<ConfigNotice> notices) ->
            run(arguments.getFirst(), config, notices);
      };
    } catch (StartFailure e) {
      System.err.println("kvorum " + arguments.getFirst() + ": " + e.getMessage());
      return e.exitCode();
    }
  }

  private static ExitCode run(String name, ProxyConfig config, List<ConfigNotice> notices) {
    boolean debug = config instanceof ProxyConfig.GrpcProxy proxy && proxy.debug();
    Logs.configure(
        new NodeConfig.Logging(
            debug ? NodeConfig.Logging.Level.DEBUG : NodeConfig.Logging.Level.INFO,
            false,
            List.of("stderr")));
    Logger log = LoggerFactory.getLogger(name);
    for (ConfigNotice notice : notices) {
      (notice.warning() ? log.atWarn() : log.atInfo()).log(notice.text());
    }
    log.atInfo().addKeyValue("version", Version.product()).log("starting");
    var asked = new CompletableFuture<Integer>();
    Signals.listen(signal -> ProcessExit.onStopSignal(asked.complete(signal), signal));
    try (AutoCloseable _ = start(config)) {
      SystemdNotify.notifyReady();
      ProcessExit.logSignal(asked.join());
    } catch (StartFailure e) {
      return ProcessExit.logReason(e);
    } catch (Exception e) {
      return ProcessExit.logReason(new StartFailure(ExitCode.INTERNAL, "a bug in Kvorum: " + e, e));
    }
    log.info("stopped");
    return ExitCode.GRACEFUL;
  }

  private static AutoCloseable start(ProxyConfig config) {
    return switch (config) {
      case ProxyConfig.GrpcProxy proxy -> GrpcProxy.start(proxy);
      case ProxyConfig.Gateway gateway -> TcpGateway.start(gateway);
    };
  }
}
