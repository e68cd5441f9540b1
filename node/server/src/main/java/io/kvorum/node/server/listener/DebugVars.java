package io.kvorum.node.server.listener;

import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.transport.http.HttpAnswer;

/// `/debug/vars`: a few process and Raft statistics, under the names that Go programs use.
final class DebugVars {

  private DebugVars() {}

  static HttpAnswer answer(LocalStatus.Summary summary) {
    Runtime runtime = Runtime.getRuntime();
    long used = runtime.totalMemory() - runtime.freeMemory();
    String memory =
        "{\"Alloc\":%d,\"HeapAlloc\":%d,\"HeapSys\":%d,\"Sys\":%d}"
            .formatted(used, used, runtime.totalMemory(), runtime.totalMemory());
    String raft =
        "{\"id\":\"%x\",\"term\":%d,\"commit\":%d,\"applied\":%d,\"lead\":\"%x\",\"raftState\":\"%s\"}"
            .formatted(
                summary.memberId(),
                summary.term(),
                summary.committedIndex(),
                summary.appliedIndex(),
                summary.leaderId(),
                role(summary));
    return HttpAnswer.ok(
        "application/json; charset=utf-8",
        "{\n\"memstats\": " + memory + ",\n\"raft.status\": " + raft + "\n}\n");
  }

  private static String role(LocalStatus.Summary summary) {
    if (summary.leaderId() == 0) {
      return "StateCandidate";
    }
    return summary.leader() ? "StateLeader" : "StateFollower";
  }
}
