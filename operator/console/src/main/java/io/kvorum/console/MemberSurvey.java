package io.kvorum.console;

import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientChannels;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Asks each member for its status and its counters.
final class MemberSurvey {
  private static final Duration TIMEOUT = CpuLimit.OF_PROCESS.stretch(Duration.ofMillis(1_500));

  /// etcd has no metric for whole writes, so there the log's syncs stand in.
  private static final Pattern COUNTER =
      Pattern.compile(
          "(grpc_server_handled_total|(?:kvorum_write|etcd_disk_wal_fsync)_duration_seconds_(?:sum|count))(?:\\{.*})? ([-+.\\deE]+)");

  /// A member. Only `id`, `name` and `learner` are known of one that does not answer.
  ///
  /// @param leader the ID of the leader that it follows
  /// @param version that of etcd's API, with a label, because the cluster's version is Kvorum's
  record Row(
      String id,
      String name,
      boolean learner,
      boolean answers,
      String leader,
      String version,
      long applied,
      long bytes,
      long quota,
      List<String> errors) {}

  /// @param counters by the URL of a member's metrics, and by name
  record Survey(List<Row> members, Map<String, Map<String, Double>> counters) {}

  private final Fleet.Address address;
  private final boolean followsUrls;
  private final HttpClient http;
  private final Map<String, Client> advertised = new ConcurrentHashMap<>();

  /// @param followsUrls whether members that no endpoint leads to are asked at their client URLs
  MemberSurvey(Fleet.Address address, boolean followsUrls) throws ClientFailure {
    this.address = address;
    this.followsUrls = followsUrls;
    http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(ClientChannels.context(address.client().tls()))
            .build();
  }

  Survey of(Client client) throws ClientFailure, IOException {
    MemberListResponse list =
        client.read(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
    List<Member> members = list.getMembersList();
    var statuses = new ConcurrentHashMap<Long, StatusResponse>();
    var counters = new ConcurrentHashMap<String, Map<String, Double>>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      client.each().forEach(one -> threads.execute(() -> ask(one, statuses)));
      address
          .metrics()
          .forEach(url -> threads.execute(() -> counters.put(url.toString(), scrape(url))));
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Member member : members) {
        if (followsUrls
            && !statuses.containsKey(member.getID())
            && member.getClientURLsCount() > 0) {
          List<ClientEndpoint> urls = ClientConfig.endpoints(member.getClientURLsList());
          Addressee meant = Addressee.advertising(list, member.getClientURLs(0));
          String key = list.getHeader().getClusterId() + " " + member.getID() + " " + urls;
          Client one = advertised.computeIfAbsent(key, _ -> client.of(urls, meant)).as(client);
          threads.execute(() -> ask(one, statuses));
        }
      }
    }
    return new Survey(
        members.stream()
            .map(member ->
                row(
                    member,
                    statuses.getOrDefault(member.getID(), StatusResponse.getDefaultInstance())))
            .toList(),
        counters);
  }

  private static Row row(Member member, StatusResponse status) {
    return new Row(
        Long.toHexString(member.getID()),
        member.getName(),
        member.getIsLearner(),
        status.hasHeader(),
        Long.toHexString(status.getLeader()),
        status.hasHeader() ? "API " + status.getVersion() : "",
        status.getRaftAppliedIndex(),
        status.getDbSize(),
        status.getDbSizeQuota(),
        status.getErrorsList());
  }

  private static void ask(Client member, Map<Long, StatusResponse> statuses) {
    try {
      StatusResponse status =
          member
              .within(TIMEOUT)
              .read(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
      statuses.put(status.getHeader().getMemberId(), status);
    } catch (ClientFailure _) {
      // The page shows that it does not answer.
    }
  }

  private Map<String, Double> scrape(URI url) {
    try {
      return http.send(
              HttpRequest.newBuilder(url).timeout(TIMEOUT).build(),
              HttpResponse.BodyHandlers.ofString())
          .body()
          .lines()
          .map(COUNTER::matcher)
          .filter(Matcher::matches)
          .collect(
              Collectors.groupingBy(
                  line -> line.group(1),
                  Collectors.summingDouble(line -> Double.parseDouble(line.group(2)))));
    } catch (IOException | InterruptedException _) {
      return Map.of();
    }
  }
}
