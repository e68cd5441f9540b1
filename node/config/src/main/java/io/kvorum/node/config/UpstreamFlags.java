package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.CLUSTERING;
import static io.kvorum.node.config.FlagGroup.MEMBER;
import static io.kvorum.node.config.ValueType.CSV;
import static io.kvorum.node.config.ValueType.SWITCH;
import static io.kvorum.node.config.ValueType.TEXT;

import java.util.List;

/// The flags that the gRPC proxy and the TCP gateway share: the listen address and the members.
final class UpstreamFlags {

  static final Flag<String> LISTEN_ADDR =
      works("listen-addr", MEMBER, TEXT, "127.0.0.1:23790", "Address to listen on.");
  static final Flag<List<String>> ENDPOINTS =
      works(
          "endpoints",
          CLUSTERING,
          CSV,
          "127.0.0.1:2379",
          "Comma-separated client endpoints of the members.");
  static final Flag<String> DISCOVERY_SRV =
      works(
          "discovery-srv",
          CLUSTERING,
          TEXT,
          "",
          "Domain whose SRV records list the members, instead of --endpoints.");
  static final Flag<String> DISCOVERY_SRV_NAME =
      works("discovery-srv-name", CLUSTERING, TEXT, "", "Suffix for the SRV service names.");
  static final Flag<Boolean> INSECURE_DISCOVERY =
      works(
          "insecure-discovery",
          CLUSTERING,
          SWITCH,
          "false",
          "Also accept SRV records of members without TLS or with invalid" + " certificates.");

  private UpstreamFlags() {}
}
