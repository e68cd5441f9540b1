package io.kvorum.node.config;

import java.util.List;

/// The page `docs/run/proxy.md`: what proxy and gateway do, and their flags from the tables.
final class ProxyDocument {

  private static final String INTRODUCTION =
      """
      # Proxy and gateway

      Both sit between clients and members and keep no data. Use the gRPC proxy for distant clients, or
      for many that watch the same keys. Use the gateway to give any TCP client one stable address.

      They take etcd's flags. As with etcd, they also start from the member's program:
      `./kvorum node grpc-proxy start`.

      ## The gRPC proxy

      ```sh
      ./kvorum grpc-proxy start --endpoints=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379 \\
        --listen-addr=127.0.0.1:23790 --advertise-client-url=127.0.0.1:23790
      ./kvorum ctl --endpoints=127.0.0.1:23790 put greeting hello
      ```

      It serves all of API v3, in front of Kvorum or etcd.

      - **Watches** with the same keys and options share one watch on a member. Each starts alone, so that
        the member checks it, and joins the shared watch when it has caught up. Events for a slow client
        are buffered up to 4 MiB of heap per shared watch and 32 MiB in all. Beyond that, the client catches up on
        its own watch. A compaction cancels only the watches that still need the compacted events.
        A proxy with 1Gi holds 200,000 watches of different short keys, or twice as many of the same. Beyond its memory it rejects new ones.
        The more they take, the less is left for large responses. A revision that does not fit cancels the watches that need it.
      - **When a member is lost**, watches resume on another one. Their streams end after five seconds
        without any member, or at once if the client requires a leader and there is none. Other calls in
        flight fail with `Unavailable`, as they do without a proxy.
      - **Renewals** of one lease are coalesced. The first is sent at once, and those of the next half
        second together. Different leases do not wait for each other, up to 128 per user. If no member
        answers within seven seconds, the waiting clients' streams end with `Unavailable`.
      - **Serializable reads** are cached for five seconds, up to 2,048 responses of 256 KiB and 32 MiB in all. A write
        through the proxy invalidates them, and a linearizable read refreshes them. Calls with a token, or
        that require a leader, bypass the cache.
      - **Large reads** pass in chunks, at the client's pace. Losing the member then gives `Unavailable`, and clients ask again.
        Up to 16 of them may stall, which means less than 128 KiB in ten seconds. Further ones end in the same way.
        With a namespace, for a deletion, or in front of etcd, the proxy holds each response whole. Those that arrive at once
        may have about 170 MB with a memory limit of 1Gi. One may have 100 MB with a namespace or for other calls than `Range`. Beyond that they get `ResourceExhausted`.
      - **Other calls** are forwarded to the healthy members, in turn.
      - **Users** authenticate with tokens. Client certificates do not pass through: members see the
        proxy's certificate, which must have no common name. Only callers with the same token share
        watches and renewals.
      - **The member list** names this proxy, or all proxies registered under `--resolver-prefix`, so that
        clients stay behind the proxies. With an empty `--advertise-client-url=` it names the members.
      - **A namespace** is a prefix for keys, ranges, and the names of locks and elections. It is removed
        from responses. It does not apply to roles, compaction, leases or backups.
      - **HTTP:** `/health`, `/metrics` and `/version` come from the members. `/proxy/health` and
        `/proxy/metrics` are the proxy's own. Only members serve the JSON API and API v2.

      The table shows 1,000 watches of one key on 100 streams, with ten writers. One member, the proxy and
      the load shared two cores. Each number is the median of three runs of
      `./kvorum bench watch --watchers 1000 --streams 100 --clients 10 --total 2000`.

      | watched on | watches on the member | events/s | a put takes | from a put to its event, median |
      |---|---|---|---|---|
      | the member | 1000 | 400,000 (276,000, 478,000, 400,000) | 18 ms | 0.5 s |
      | the proxy | 1 | 403,000 (316,000, 403,000, 475,000) | 10 ms | 2.1 s |

      The proxy passes puts on faster than it delivers their events.

      [Compatibility](../use/compatibility.md#proxy-and-gateway) lists the differences from etcd's proxy.

      ## The gateway

      ```sh
      ./kvorum gateway start --endpoints=10.0.0.1:2379,10.0.0.2:2379 --listen-addr=127.0.0.1:23790
      ```

      It forwards TCP connections without looking into them, so TLS passes through. It uses the endpoints
      in turn, by the priority and weight of their SRV records.

      - An unreachable endpoint is skipped. It is tried again after `--retry-delay`, or when all others
        have failed too.
      - An endpoint that leads back to the gateway is rejected.
      - If the gateway runs out of sockets, it logs that and closes the client's connection. It does not
        mark the endpoints as failed.
      - It reads from one side only as fast as the other side accepts, and supports half-closed
        connections.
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
