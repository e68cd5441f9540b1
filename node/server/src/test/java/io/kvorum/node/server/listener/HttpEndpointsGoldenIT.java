package io.kvorum.node.server.listener;

import io.kvorum.node.server.status.LocalStatus.AlarmRaised;
import io.kvorum.node.server.status.LocalStatus.Probe;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/// What curl prints, with headers, for each page and each state of a member.
///
/// - `member [no-leader] [learner] [NOSPACE] [CORRUPT] [differs] [other-differs] [no-version]
///   [local=…] [quorum=…] [stall=…]` sets the state, all else being well.
/// - `curl <arguments> <path>` asks the client port, `metrics-port <path>` the metrics port.
@Tag("store")
final class HttpEndpointsGoldenIT {

  private static ListenersFixture listeners;

  @BeforeAll
  static void open() {
    listeners = new ListenersFixture("http");
  }

  @AfterAll
  static void close() {
    listeners.close();
  }

  @TestFactory
  List<DynamicTest> scripts() {
    return Golden.scripts(
        Path.of("src/test/resources/golden/listener"), () -> HttpEndpointsGoldenIT::run);
  }

  private static String run(Golden.Case command) {
    List<String> args = command.args();
    return switch (command.name()) {
      case "member" -> {
        args.forEach(HttpEndpointsGoldenIT::reset);
        set(args);
        yield "ok";
      }
      case "curl" -> curl(args, ListenersFixture.PORT);
      case "metrics-port" -> curl(args, ListenersFixture.METRICS_PORT);
      case String other -> throw new IllegalArgumentException(other);
    };
  }

  private static void reset(String unused) {
    listeners.member.leaderId = 1;
    listeners.member.learner = false;
    listeners.member.alarms = List.of();
    listeners.member.local = new Probe.Healthy();
    listeners.member.quorum = new Probe.Healthy();
    listeners.member.clusterVersion = Optional.of("3.6");
    listeners.member.stall = Optional.empty();
  }

  private static void set(List<String> words) {
    var alarms = new ArrayList<AlarmRaised>();
    for (String word : words) {
      String value = word.substring(word.indexOf('=') + 1).replace('_', ' ');
      switch (word.substring(0, word.length() - value.length())) {
        case "local=" -> listeners.member.local = new Probe.Unhealthy(value);
        case "quorum=" -> listeners.member.quorum = new Probe.Unhealthy(value);
        case "stall=" -> listeners.member.stall = Optional.of(value);
        case String _ -> {
          switch (word) {
            case "well" -> {}
            case "no-leader" -> listeners.member.leaderId = 0;
            case "learner" -> listeners.member.learner = true;
            case "no-version" -> listeners.member.clusterVersion = Optional.empty();
            case "differs" -> alarms.add(new AlarmRaised(1, AlarmRaised.Kind.CORRUPT, true));
            case "other-differs" -> alarms.add(new AlarmRaised(2, AlarmRaised.Kind.CORRUPT, true));
            case String alarm ->
                alarms.add(new AlarmRaised(1, AlarmRaised.Kind.valueOf(alarm), false));
          }
        }
      }
    }
    listeners.member.alarms = List.copyOf(alarms);
  }

  private static String curl(List<String> args, int port) {
    var arguments = new ArrayList<>(List.of("curl", "-sS", "-i", "--max-time", "100"));
    arguments.addAll(args.subList(0, args.size() - 1));
    arguments.add("http://" + listeners.address + ":" + port + args.getLast());
    Program.Result result = Program.command(arguments).run(Duration.ofMinutes(2));
    String body = result.output().replace("\r", "");
    return (result.exitCode() == 0 ? "" : "exit " + result.exitCode() + "\n")
        + body
        + (body.endsWith("\n") || body.isEmpty() ? "" : "\n(no newline at the end)");
  }
}
