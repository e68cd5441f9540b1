package io.kvorum.node.server;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.net.process.Signals;
import io.kvorum.node.server.cluster.peer.GrpcClusterProbe;
import io.kvorum.node.server.member.Member;
import io.kvorum.node.server.member.RunningMember;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.DivertedLog;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.process.ProcessExit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// A member with the real flags and ports that shares its JVM, as those of most tests do. Unlike
/// [NodeLauncher], it leaves signals, the process's log and its exit alone.
///
/// The public methods have only types of the JDK, so that a test can load this class apart from its
/// own libraries.
public final class EmbeddedMember {
  private final NodeConfigReader.Request.Run request;
  private final Node node;

  /// @param heapBytes its share of the JVM's heap, by which it sets its limits
  /// @throws StartFailure if the flags are wrong
  public EmbeddedMember(
      List<String> flags, Map<String, String> environment, long heapBytes, int cpus) {
    this(
        flags,
        environment,
        new Machine(new HeapBudget(heapBytes), cpus, System::nanoTime, new Protections()),
        RunningMember.START,
        ProcessExit::writeReason);
  }

  /// @param onFailure is told why the member could not start, or has stopped by itself
  EmbeddedMember(
      List<String> flags,
      Map<String, String> environment,
      Machine machine,
      Member.Start start,
      Consumer<StartFailure> onFailure) {
    if (!(NodeConfigReader.read(flags, environment, () -> "")
        instanceof NodeConfigReader.Request.Run run)) {
      throw StartFailure.configuration("these flags start no member: " + flags);
    }
    request = run;
    node =
        new Node(
            run.config(),
            machine,
            start,
            new GrpcClusterProbe(),
            failure -> {
              onFailure.accept(failure);
              return failure.exitCode();
            });
  }

  /// Starts the member. The result is its exit code, once it has closed its ports and files.
  ///
  /// @param log gets its lines, on any of its threads
  public CompletableFuture<Integer> start(Consumer<byte[]> log) {
    return launch(() -> DivertedLog.divertTo(log));
  }

  /// @param first runs on the thread from which all others of the member descend
  CompletableFuture<Integer> launch(Runnable first) {
    var threads =
        new ThreadGroup(request.config().name()) {
          @Override
          public void uncaughtException(Thread thread, Throwable failure) {
            node.fail(failure);
          }
        };
    return CompletableFuture.supplyAsync(
            () -> {
              first.run();
              return node.run(request.notices());
            },
            Thread.ofPlatform().group(threads).name("member").daemon()::start)
        .thenApply(ExitCode::code);
  }

  /// Begins a graceful stop, as SIGTERM does.
  public void stop() {
    var _ = node.stop(Signals.SIGTERM);
  }

  /// Begins a stop without a handover or a flush. Unlike SIGKILL, it lets threads end their step.
  public void abort() {
    node.abort();
  }
}
