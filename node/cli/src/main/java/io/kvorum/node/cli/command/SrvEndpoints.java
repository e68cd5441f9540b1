package io.kvorum.node.cli.command;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.dns.ClientSrvRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Discovers endpoints from DNS SRV records (`--discovery-srv`).
public final class SrvEndpoints {

  static final List<FlagSpec> FLAGS =
      List.of(
          FlagSpec.text("discovery-srv", "", "domain whose SRV records list the members")
              .withLetter('d'),
          FlagSpec.text("discovery-srv-name", "", "suffix of the SRV service name"),
          FlagSpec.toggleOn(
              "insecure-discovery", "also accept SRV records of members without TLS"));

  private SrvEndpoints() {}

  /// The endpoint URLs in the order to try them. Empty without `--discovery-srv`.
  public static List<String> find(FlagValues flags, ConsoleOutput errors)
      throws ClientFailure, ConsoleOutput.Closed {
    String domain = flags.text("discovery-srv");
    if (domain.isEmpty()) {
      return List.of();
    }
    boolean insecure = flags.on("insecure-discovery");
    var endpoints = new ArrayList<String>();
    for (ClientSrvRecords.Service service : listed(domain, flags.text("discovery-srv-name"))) {
      if (insecure || service.secure()) {
        endpoints.add(service.url());
      } else {
        errors.line("ignoring discovered insecure endpoint \"" + service.url() + "\"");
      }
    }
    return List.copyOf(endpoints);
  }

  private static List<ClientSrvRecords.Service> listed(String domain, String suffix)
      throws ClientFailure {
    return switch (ClientSrvRecords.find(domain, suffix, new SplittableRandom())) {
      case ClientSrvRecords.Listed(List<ClientSrvRecords.Service> endpoints) -> endpoints;
      case ClientSrvRecords.None(String reason) -> throw ClientFailure.error(reason);
    };
  }

  /// The name to verify in the certificates of discovered members. Empty for their host names.
  public static String serverName(FlagValues flags) {
    return flags.on("insecure-discovery") ? "" : flags.text("discovery-srv");
  }
}
