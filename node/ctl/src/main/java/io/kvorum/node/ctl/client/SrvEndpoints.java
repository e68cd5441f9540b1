package io.kvorum.node.ctl.client;

import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.flags.FlagValues;
import io.kvorum.node.net.dns.ClientSrvRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Members that DNS lists for clients.
public final class SrvEndpoints {

  static final List<FlagSpec> FLAGS =
      List.of(
          FlagSpec.text("discovery-srv", "", "domain whose SRV records list the members")
              .withLetter('d'),
          FlagSpec.text("discovery-srv-name", "", "suffix of the names of these records"),
          new FlagSpec(
              "insecure-discovery",
              FlagSpec.NO_LETTER,
              FlagSpec.Kind.SWITCH,
              "true",
              "also take members that DNS lists without TLS"));

  private SrvEndpoints() {}

  /// The endpoints as URLs, in the order in which they are to be tried; none when nobody asked for
  /// discovery.
  public static List<String> find(FlagValues flags, ConsoleOutput errors)
      throws CtlFailure, ConsoleOutput.Closed {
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
    return endpoints;
  }

  private static List<ClientSrvRecords.Service> listed(String domain, String suffix)
      throws CtlFailure {
    return switch (ClientSrvRecords.find(domain, suffix, new SplittableRandom())) {
      case ClientSrvRecords.Listed(List<ClientSrvRecords.Service> endpoints) -> endpoints;
      case ClientSrvRecords.None(String reason) -> throw CtlFailure.error(reason);
    };
  }

  /// The name that members found by DNS must prove by their certificates; empty: their own.
  public static String serverName(FlagValues flags) {
    return flags.on("insecure-discovery") ? "" : flags.text("discovery-srv");
  }
}
