package io.kvorum.node.server;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.ProxyConfigReader;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.net.dns.NameCache;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.net.process.Signals;
import io.kvorum.node.proxy.ProxyLauncher;
import io.kvorum.node.server.cluster.peer.GrpcClusterProbe;
import io.kvorum.node.server.member.RunningMember;
import io.kvorum.node.transport.logging.Logs;
import io.kvorum.node.transport.process.ProcessExit;
import java.util.List;

/// The entry point of `kvorum node`, `kvorum grpc-proxy` and `kvorum gateway`.
public final class Main {

  /// The heap of a process with a memory limit of about 400Mi.
  private static final long SMALL_HEAP_BYTES = 120 << 20;

  private Main() {}

  public static void main(String[] args) {
    NameCache.disable();
    maybePoolNoBuffers();
    Signals.listen(ProcessExit::bySignal);
    ProcessExit.onUncaught(Main::stop);
    try {
      ExitCode code = run(ImageEntryPoint.dispatch(List.of(args)));
      System.out.flush();
      ProcessExit.now(code.code());
    } catch (Throwable defect) {
      // Not rethrown: a member's handler leaves the exit to this thread.
      stop(defect);
    }
  }

  private static void stop(Throwable defect) {
    Logs.openIfClosed();
    ProcessExit.now(ProcessExit.logReason(StopReasons.ofDefect(defect)).code());
  }

  /// After a peak, the pools of Netty and gRPC hold tens of megabytes that a small process lacks.
  private static void maybePoolNoBuffers() {
    if (HeapBudget.ofProcess().heapBytes() < SMALL_HEAP_BYTES) {
      System.getProperties().putIfAbsent("io.grpc.netty.useCustomAllocator", "false");
      System.getProperties().putIfAbsent("io.netty.allocator.type", "unpooled");
    }
  }

  private static ExitCode run(List<String> arguments) {
    if (ProxyConfigReader.handles(arguments)) {
      return ProxyLauncher.run(arguments);
    }
    if (SuspendedMember.handles(arguments)) {
      return SuspendedMember.run(arguments, System.out);
    }
    return new NodeLauncher(RunningMember.START, new GrpcClusterProbe())
        .run(arguments, System.getenv());
  }
}
