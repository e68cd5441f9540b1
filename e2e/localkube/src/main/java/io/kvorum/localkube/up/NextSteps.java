package io.kvorum.localkube.up;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.util.List;
import java.util.Optional;

/// The endpoints and suggested commands that `up` prints when it is ready.
final class NextSteps {

  private static final String CLIENT_PORT = ":2379";

  private NextSteps() {}

  static String text(Installation installation, String shellLine) {
    var text = new StringBuilder("\nThis gives a shell kubectl, helm and the cluster:\n");
    text.append("  ").append(shellLine).append('\n');
    for (ObjectNode cluster : installation.clusters()) {
      List<ObjectNode> members = installation.members(cluster);
      Optional<String> address = installation.clientAddress(cluster);
      if (!members.isEmpty() && address.isPresent()) {
        text.append(commands(Json.name(cluster), address.get() + CLIENT_PORT, members));
      }
    }
    text.append("\nThen try a cluster for production, with three zones, passwords and backups:\n");
    return text.append("  docs/run/production.md\n").toString();
  }

  private static String commands(String cluster, String endpoint, List<ObjectNode> members) {
    return """

    The Service %1$s-client is at %2$s. Try next:
      kubectl get kvc,pods -o wide
      kubectl kvorum ctl --cluster %1$s -- put greeting hello
      kubectl scale kvc/%1$s --replicas=%3$d
      ./kvorum localkube fault kill %4$s
      kubectl kvorum status %1$s
    """
        .formatted(cluster, endpoint, members.size() == 5 ? 3 : 5, Json.name(members.getFirst()));
  }
}
