package io.kvorum.node.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The feature gates etcd knows, and what setting one does here.
public final class FeatureGates {

  /// A feature gate: its name, its stage in etcd, and its default here. `why` says why it cannot be
  /// changed, and is empty if it can.
  public record Gate(String name, String stage, boolean on, String why) {}

  /// Compares the states of members after a start and after compactions.
  static final Gate COMPACT_HASH_CHECK = new Gate("CompactHashCheck", "ALPHA", true, "");

  /// Compares the states before a starting member serves clients.
  static final Gate INITIAL_CORRUPT_CHECK = new Gate("InitialCorruptCheck", "ALPHA", false, "");

  private static final List<Gate> ALL =
      List.of(
          COMPACT_HASH_CHECK,
          new Gate(
              "FastLeaseKeepAlive", "BETA", true, "keepalives never wait for the applied index"),
          INITIAL_CORRUPT_CHECK,
          new Gate(
              "LeaseCheckpoint", "ALPHA", true, "remaining lease times are always checkpointed"),
          new Gate(
              "LeaseCheckpointPersist", "ALPHA", true, "lease checkpoints are always persisted"),
          new Gate("PriorityRequest", "ALPHA", false, "requests have no priorities"),
          new Gate(
              "SetMemberLocalAddr", "ALPHA", false, "peers are dialled from any local address"),
          new Gate(
              "StopGRPCServiceOnDefrag", "ALPHA", false, "defragmentation does not block calls"),
          new Gate(
              "TxnModeWriteWithSharedBuffer", "BETA", true, "transactions read a shared snapshot"));

  private FeatureGates() {}

  public static List<Gate> all() {
    return ALL;
  }

  /// Whether a gate is on under these comparison settings.
  public static boolean isOn(Gate gate, NodeConfig.Comparisons comparisons) {
    if (gate.equals(COMPACT_HASH_CHECK)) {
      return comparisons.byItself();
    }
    return gate.equals(INITIAL_CORRUPT_CHECK) ? comparisons.beforeServing() : gate.on();
  }

  static String help() {
    return "CompactHashCheck (default true) compares the members' data after a start"
        + " and after compactions, using about 1% of a core. InitialCorruptCheck"
        + " (default false) compares it before a starting member serves clients."
        + " These gates cannot be changed: "
        + ALL.stream()
            .filter(gate -> !gate.why().isEmpty())
            .map(gate -> gate.name() + "=" + gate.on())
            .collect(Collectors.joining(", "))
        + ".";
  }

  /// Parses the requested values by gate name.
  ///
  /// @throws IllegalArgumentException naming the invalid pair
  static Map<String, Boolean> parse(String text) {
    var wanted = new TreeMap<String, Boolean>();
    for (String pair : ValueType.LIST.parse(text)) {
      int equals = pair.indexOf('=');
      if (equals < 0) {
        throw new IllegalArgumentException("expected Gate=true or Gate=false, got " + pair);
      }
      String name = pair.substring(0, equals).strip();
      boolean known =
          name.equals("AllAlpha")
              || name.equals("AllBeta")
              || ALL.stream().anyMatch(gate -> gate.name().equals(name));
      if (!known) {
        throw new IllegalArgumentException("unrecognized feature gate: " + name);
      }
      wanted.put(name, ValueType.SWITCH.parse(pair.substring(equals + 1).strip()));
    }
    return wanted;
  }

  /// Returns a message for each attempt to change a fixed gate.
  static List<String> rejections(Map<String, Boolean> wanted) {
    var lines = new ArrayList<String>();
    for (Gate gate : ALL) {
      Boolean value = wanted.get(gate.name());
      if (value != null && value != gate.on() && !gate.why().isEmpty()) {
        lines.add("feature gate " + gate.name() + " stays " + gate.on() + ": " + gate.why());
      }
    }
    return lines;
  }
}
