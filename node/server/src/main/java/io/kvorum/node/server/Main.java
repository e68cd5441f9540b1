package io.kvorum.node.server;

import io.kvorum.node.server.backup.RestoreCommand;
import io.kvorum.node.server.config.ExitCode;
import io.kvorum.node.server.config.RelayConfigReader;
import io.kvorum.node.server.config.StartFailure;
import io.kvorum.node.server.logging.LogProvider;
import io.kvorum.node.server.logging.Logs;
import io.kvorum.node.server.peer.GrpcClusterProbe;
import java.security.Security;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/// One member of a store cluster as a program.
public final class Main {

  private Main() {}

  public static void main(String[] args) {
    rememberNoNames();
    LogProvider.use();
    Signals.listen(ProcessEnd::bySignal);
    ExitCode code;
    try {
      code = run(List.of(args));
    } catch (Throwable defect) {
      // Not thrown on: threads that run already would keep the process, and its ports.
      Logs.openIfClosed();
      Optional<StartFailure> known = StopReasons.ofInstallation(defect);
      LoggerFactory.getLogger("node")
          .error(known.map(Throwable::getMessage).orElse("a defect of the program"), defect);
      code = known.map(StartFailure::exitCode).orElse(ExitCode.INTERNAL);
    }
    ProcessEnd.now(code.code());
  }

  /// A Pod's name may appear a moment after somebody has asked for it, and its address goes with
  /// it.
  private static void rememberNoNames() {
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
    Security.setProperty("networkaddress.cache.ttl", "0");
  }

  private static ExitCode run(List<String> arguments) {
    if (RelayConfigReader.concerns(arguments)) {
      return RelayLaunch.run(arguments);
    }
    return !arguments.isEmpty() && arguments.getFirst().equals(RestoreCommand.NAME)
        ? RestoreCommand.run(arguments.subList(1, arguments.size()))
        : new Launch(RunningMember.START, new GrpcClusterProbe()).run(arguments, System.getenv());
  }
}
