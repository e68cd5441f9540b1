package io.kvorum.suite.day;

import com.google.common.collect.Multiset;
import com.google.common.collect.TreeMultiset;
import com.google.common.io.Closer;
import io.kvorum.suite.faults.LoadBalancer;
import io.kvorum.suite.faults.ProxiedNetwork;
import io.kvorum.suite.members.LoopDisk;
import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Three members of either product, as on Kubernetes: with TLS, users, 1Gi of memory and a volume
/// of 8Gi each. All clients come from one address, through a Service or directly.
///
/// The Service has an address for each member, and prefers that member while it is ready. So it is
/// not chance where a client is.
final class Site {
  static final int MEMBERS = 3;
  static final int LEADER = 0;
  static final int FOLLOWER = 1;
  private static final int TAIL_LENGTH = 8_000;

  /// Go reads no other hosts file.
  private static final String WITH_HOSTS = "mount --bind \"$0\" /etc/hosts && exec \"$@\"";

  private final Certificates certificates;
  private final MemberCluster cluster;
  private final ProxiedNetwork network;
  private final LoadBalancer service;
  private final List<String> flags;
  private final List<Program> processes = new ArrayList<>();

  /// The closer ends all that this starts.
  Site(Product product, Path directory, List<String> flags, Closer closer) throws Exception {
    this.flags = flags;
    certificates = new Certificates(directory);
    cluster = MemberCluster.withTls(product, directory, MEMBERS, certificates);
    network = new ProxiedNetwork(directory, name -> name);
    closer.register(network::close);
    service = new LoadBalancer(cluster.members());
    closer.register(service::close);
    for (MemberProcess member : cluster.members()) {
      var volume = new LoopDisk(directory, "8G");
      closer.register(volume::close);
      Files.createSymbolicLink(
          member.dataDirectory(), Files.createDirectory(volume.root().resolve("data")));
      member.placeBehind(service.addresses());
      network.join(member.name(), member.address());
    }
    closer.register(cluster::close);
    cluster.members().forEach(this::launch);
    awaitRecovery();
    cluster.identify("root");
    etcdctl("user", "add", "root", "--no-password");
    etcdctl("auth", "enable");
  }

  private void launch(MemberProcess member) {
    String hosts = network.hostsFile(member.name()).toString();
    member.start(
        member
            .launch()
            // Linux may share the CPU out by session, as it does by a Pod's cgroup.
            .under("setsid", "unshare", "--mount", "sh", "-c", WITH_HOSTS, hosts)
            .environment("JDK_JAVA_OPTIONS", "-XX:MaxRAM=1g")
            .with(member.flags("--", true, cluster.initialCluster(), "new").toArray(String[]::new))
            .with(flags.toArray(String[]::new)));
    processes.add(member.program());
  }

  MemberProcess member(int index) {
    return cluster.member(index % MEMBERS);
  }

  ProxiedNetwork network() {
    return network;
  }

  LoadBalancer service() {
    return service;
  }

  /// Runs etcdctl as root, at the follower. It must succeed.
  String etcdctl(String... arguments) {
    return cluster.succeedAt(member(FOLLOWER).endpoint(), arguments);
  }

  void addUser(String user) {
    addUsers(user, List.of(user));
  }

  /// Each user's name must begin with the role's.
  void addUsers(String role, List<String> users) {
    etcdctl("role", "add", role);
    etcdctl("role", "grant-permission", "--prefix", role, "readwrite", "/" + role);
    for (String user : users) {
      etcdctl("user", "add", user + ":" + password(user));
      etcdctl("user", "grant-role", user, role);
    }
  }

  Access throughService(String user, int preferredMember) {
    return access(List.of(service.endpoint(preferredMember)), user);
  }

  Access toAllMembers(String user) {
    return access(cluster.members().stream().map(MemberProcess::endpoint).toList(), user);
  }

  private Access access(List<String> endpoints, String user) {
    var tls =
        new Access.Tls(
            certificates.file("ca.crt"),
            certificates.file("client.crt"),
            certificates.file("client-pkcs8.key"));
    return new Access(endpoints, tls, user, password(user));
  }

  private static String password(String user) {
    return "secret of " + user;
  }

  /// Stops the member as the deletion of its Pod does.
  void stop(MemberProcess member) {
    service.remove(member);
    member.program().signal("TERM");
    member.program().awaitExit(Applications.BOUND);
  }

  void start(MemberProcess member) {
    service.add(member);
    launch(member);
    awaitRecovery();
  }

  /// Waits until every member is healthy and gets new clients.
  void awaitRecovery() {
    for (MemberProcess member : cluster.members()) {
      member.awaitHealthy();
      member
          .program()
          .awaitWhileAlive(
              member.name() + " has recovered",
              Applications.BOUND,
              () ->
                  service.routesTo(member) && metrics(member, "kvorum_member_degraded").isEmpty());
    }
  }

  boolean hasUsualLeader() throws IOException {
    return !metrics(member(LEADER), "etcd_server_is_leader").isEmpty();
  }

  /// Makes [#LEADER] the leader.
  void restoreLeader() {
    MemberProcess leader = member(LEADER);
    Await.until(
        leader.name() + " leads",
        Applications.BOUND,
        () -> {
          if (hasUsualLeader()) {
            return true;
          }
          String id = cluster.succeedAt(leader.endpoint(), "endpoint", "status").split(", ", -1)[1];
          return cluster.etcdctl("move-leader", id).exitCode() == 0;
        });
  }

  /// The member's series of a metric, each as often as its value says.
  static Multiset<String> metrics(MemberProcess member, String name) throws IOException {
    Multiset<String> series = TreeMultiset.create();
    String page = Http.get(member.healthUrl() + "/metrics").body();
    for (Matcher found = Pattern.compile("(?m)^(" + name + "\\b.*) (\\S+)$").matcher(page);
        found.find(); ) {
      series.add(found.group(1), (int) Double.parseDouble(found.group(2)));
    }
    return series;
  }

  /// Stops all members, and returns the lines of every process that they have had.
  List<String> stopAndReadLogs() {
    cluster.members().forEach(this::stop);
    return processes.stream().flatMap(process -> process.errors().lines()).toList();
  }

  /// A member's log without its audit lines.
  static String ordinaryLog(MemberProcess member) {
    return member
        .program()
        .errors()
        .lines()
        .filter(line -> !AuditCheck.isAudit(line))
        .collect(Collectors.joining("\n"));
  }

  String logTails() {
    return cluster.members().stream()
        .map(member -> {
          String log = ordinaryLog(member);
          return "-- "
              + member.name()
              + "\n"
              + log.substring(Math.max(0, log.length() - TAIL_LENGTH));
        })
        .collect(Collectors.joining("\n"));
  }
}
