package io.kvorum.node.config;

import java.util.List;

/// The page `docs/run/proxy.md`: what proxy and gateway do, and their flags from the tables.
final class ProxyDocument {

  private static final String INTRODUCTION =
      """
      # gRPC proxy and gateway

      The gRPC proxy and the TCP gateway both sit between clients and members. They keep no data, and take the flags of etcd's programs of the same names. [Compatibility](../use/compatibility.md#proxy-and-gateway) lists the differences.

      ## The gRPC proxy

      Use it for many clients that watch the same keys: they share one watch on a member. It also combines renewals of the same lease that arrive close together, and caches serializable reads for five seconds.

      ```sh
      ./kvorum grpc-proxy start --endpoints=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 \\
        --listen-addr=127.0.0.1:23790 --advertise-client-url=127.0.0.1:23790
      ./kvorum ctl --endpoints=127.0.0.1:23790 put greeting hello
      ```

      - When a member is lost, watches resume on another one. Other calls in flight fail with `Unavailable`.
      - It avoids [a stalled member](failures.md#a-stalled-member), unless all are stalled.
      - It stays with its cluster when another one answers at a member's old address, [with a few exceptions](limits.md#reused-addresses). After a restore or a cut-over it [follows the new cluster](../design/proxies-and-tools.md#reused-addresses-and-late-dns).
      - Users must log in with passwords, because members see only the proxy's certificate and not the client's. That certificate must have no common name, or members would take it as the user of every client that does not log in.
      - `--namespace` puts a prefix before all keys, locks and elections. It is no security boundary: calls about roles, compactions, leases and backups still act on the whole store.
      - With 1Gi of memory it holds 200,000 watches, and responses of about 100 MB.
      - It [rejects web pages](security.md#web-pages-cors-and-dns-rebinding) and [closes connections that are no longer trusted](security.md#revoking-access), as a member does.
      - Its own health and metrics are at `/proxy/health` and `/proxy/metrics`.

      ## The gateway

      Use it to give clients one stable address. It forwards TCP connections to the reachable members in turn, so TLS passes through.

      ```sh
      ./kvorum gateway start --endpoints=10.0.0.1:2379,10.0.0.2:2379 --listen-addr=127.0.0.1:23790
      ```
      """;

  private ProxyDocument() {}

  static String text() {
    var text = new StringBuilder(INTRODUCTION);
    appendTable(text, "Flags of the proxy", GrpcProxyFlags.LIST_OF_ALL.flags());
    appendTable(text, "Flags of the gateway", GatewayFlags.LIST.flags());
    return text.toString();
  }

  private static void appendTable(StringBuilder text, String title, List<Flag<?>> flags) {
    text.append("\n## ").append(title).append("\n\n");
    text.append("| flag | default | support | meaning |\n|---|---|---|---|\n");
    flags.forEach(flag -> FlagsDocument.appendRow(text, flag));
  }
}
