package io.kvorum.suite.day;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ImmutableMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import com.google.common.collect.TreeMultiset;
import com.google.common.io.Closer;
import io.kvorum.suite.day.Application.Habit;
import io.kvorum.suite.faults.ForgetfulFirewall;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;

/// The ordinary day of one product. Each library has a busy and an idle application on each member.
/// If it takes a list of endpoints, it has two more that list all members.
final class Day {
  /// Shorter than the day, so a token lasts only by its use.
  private static final Duration TOKEN_TTL = Duration.ofSeconds(30);

  private static final Duration FLOW_TIMEOUT = Duration.ofSeconds(45);
  private static final String HEALTH_STEPS = "kvorum_health_escalations_total";
  private static final long FREE_BYTES = 400_000_000;

  /// @param calm how long applications work after a task of the administrator
  /// @param fault how long a fault lasts
  /// @param holders how many more Go clients hold a lock at the follower, each as its own user
  /// @param busyMachine whether other tests take CPU time. Calls then wait while a member stops
  record Form(
      Set<Phase> phases,
      Duration calm,
      Duration fault,
      Duration callTimeout,
      Duration sessionTtl,
      int holders,
      boolean busyMachine,
      List<String> flags) {

    Form with(String flag) {
      var more = new ArrayList<>(flags);
      more.add(flag);
      return new Form(phases, calm, fault, callTimeout, sessionTtl, holders, busyMachine, more);
    }
  }

  /// What happened in one phase.
  ///
  /// @param protections how often each protection of the members has acted
  record Outcome(List<Harm> harms, Multiset<String> protections) {}

  private final Form form;
  private final Path directory;
  private final Site site;
  private final Applications applications = new Applications();
  private final ListMultimap<MemberProcess, Application> idleAt = ArrayListMultimap.create();
  private final BlockingQueue<Harm> harms = new LinkedBlockingQueue<>();
  private final Multiset<String> protections = TreeMultiset.create();

  /// The counters at their last reading. They begin anew with each process.
  private final Map<Program, Multiset<String>> counters = new HashMap<>();

  private Day(Form form, Path directory, Site site) {
    this.form = form;
    this.directory = directory;
    this.site = site;
  }

  static Map<Phase, Outcome> run(Product product, Form form, Path parent) throws Exception {
    Path directory = Files.createDirectory(parent.resolve(product.name()));
    var flags = new ArrayList<>(form.flags());
    flags.add("--auth-token-ttl=" + TOKEN_TTL.toSeconds());
    try (var closer = Closer.create()) {
      List<ClientLibrary> libraries = ClientLibrary.startAll(closer);
      var day = new Day(form, directory, new Site(product, directory, flags, closer));
      closer.register(day.applications);
      var outcomes = new EnumMap<Phase, Outcome>(Phase.class);
      try {
        day.startApplications(libraries);
        day.countProtections();
        day.protections.clear();
        for (Phase phase : form.phases()) {
          outcomes.put(phase, day.live(phase));
        }
        if (flags.contains(AuditCheck.FLAG)) {
          day.checkAuditLog();
        }
      } catch (AssertionError e) {
        throw new AssertionError(
            "%s failed after %s%n%s".formatted(product, outcomes.keySet(), day.site.logTails()), e);
      }
      return outcomes;
    }
  }

  private void startApplications(List<ClientLibrary> libraries) {
    log("applications start");
    site.restoreLeader();
    List<String> holders = IntStream.range(0, form.holders()).mapToObj(i -> "holder" + i).toList();
    site.addUsers("holder", holders);
    libraries.forEach(library -> site.addUser(library.name()));
    for (String holder : holders) {
      applications.start(application(libraries.getFirst(), holder, Site.FOLLOWER, Habit.HOLDING));
    }
    for (ClientLibrary library : libraries) {
      for (int i = 0; i < Site.MEMBERS; i++) {
        Application busy = application(library, library.name(), i, Habit.BUSY);
        Application idle = application(library, library.name(), i, Habit.IDLE);
        applications.start(busy);
        applications.startIdle(idle, busy);
        idleAt.put(site.member(i), idle);
      }
      if (library.takesList()) {
        startListing(library);
      }
    }
    // A library's first call may time out while its code is loaded.
    harms.clear();
  }

  private void startListing(ClientLibrary library) {
    Access access = site.toAllMembers(library.name());
    Application busy = application(library, access, "all", Habit.BUSY);
    Application idle = application(library, access, "all", Habit.IDLE);
    applications.start(busy);
    applications.startIdle(idle, busy);
    IntStream.range(0, Site.MEMBERS).forEach(i -> idleAt.put(site.member(i), idle));
  }

  private Application application(ClientLibrary library, String user, int member, Habit habit) {
    return application(library, site.throughService(user, member), "" + member, habit);
  }

  private Application application(ClientLibrary library, Access access, String at, Habit habit) {
    var plan = new Application.Plan(habit + "-" + at, habit, form.callTimeout(), form.sessionTtl());
    return new Application(library, access, plan, this::report);
  }

  private void report(Harm harm) {
    log(harm);
    harms.add(harm);
  }

  private void log(Object event) {
    System.out.println(Instant.now() + " " + directory.getFileName() + ": " + event);
  }

  /// A phase includes the recovery from it, so there is one fault at a time.
  private Outcome live(Phase phase) throws IOException {
    log(phase.title);
    switch (phase) {
      case QUIET -> work(form.calm());
      case BACKUP -> backUp();
      case COMPACTION -> compact();
      case NEW_USER -> addUser();
      case SLOW_FOLLOWER -> delaySyncs(site.member(Site.FOLLOWER));
      case SLOW_LEADER -> delaySyncs(site.member(Site.LEADER));
      case DISTANT_FOLLOWER -> moveFollowerAway();
      case PAUSES -> pauseMembers();
      case FIREWALL ->
          ForgetfulFirewall.run(site.service(), FLOW_TIMEOUT, FLOW_TIMEOUT.plusSeconds(15));
      case CROWDED_VOLUME -> crowdVolume();
      case ROLLING_RESTART -> restartMembers();
    }
    site.awaitRecovery();
    applications.settle();
    countProtections();
    if (form.busyMachine()) {
      // A member that lacks CPU time is indeed slower than its peers, and may say so.
      protections.setCount(HEALTH_STEPS, 0);
    }
    var seen = new ArrayList<Harm>();
    harms.drainTo(seen);
    var outcome = new Outcome(seen, ImmutableMultiset.copyOf(protections));
    protections.clear();
    if (!site.hasUsualLeader()) {
      // etcd drops the calls that meet a transfer.
      applications.betweenCalls(site::restoreLeader);
    }
    return outcome;
  }

  private void work(Duration length) {
    Pacing.pause(length);
    applications.settle();
  }

  private void backUp() {
    site.etcdctl("snapshot", "save", directory.resolve("backup").toString());
    work(form.calm());
  }

  private void compact() throws IOException {
    site.etcdctl("compact", "--physical", Long.toString(revision()));
    site.etcdctl("defrag", "--cluster");
    work(form.calm());
  }

  private long revision() throws IOException {
    String status = site.etcdctl("get", "any", "--write-out=json");
    return new ObjectMapper().readTree(status).at("/header/revision").asLong();
  }

  private void checkAuditLog() throws IOException {
    applications.close();
    long last = revision();
    AuditCheck.check(site.stopAndReadLogs(), last);
  }

  private void addUser() {
    // A call that meets the change may be rejected.
    applications.betweenCalls(() -> site.addUser("newcomer"));
    work(form.calm());
  }

  private void delaySyncs(MemberProcess member) {
    try (Program delay = member.delaySyncs("150ms")) {
      work(form.fault());
      assertThat(delay.isAlive()).as(delay::errors).isTrue();
    }
  }

  private void moveFollowerAway() {
    site.network().moveAway(site.member(Site.FOLLOWER).name(), Duration.ofMillis(100), 100);
    work(form.fault());
    site.network().heal();
  }

  private void pauseMembers() {
    pause(site.member(Site.FOLLOWER), Duration.ofSeconds(2));
    pause(site.member(Site.LEADER), Duration.ofMillis(300));
  }

  private void pause(MemberProcess member, Duration length) {
    member.program().signal("STOP");
    Pacing.pause(length);
    member.program().signal("CONT");
    work(form.calm());
  }

  private void crowdVolume() throws IOException {
    Path data = site.member(Site.FOLLOWER).dataDirectory().toRealPath();
    Path other = data.resolveSibling("other");
    long bytes = Files.getFileStore(data).getUsableSpace() - FREE_BYTES;
    Program.Result filled =
        Program.command("fallocate", "--length=" + bytes, other.toString()).run(Applications.BOUND);
    assertThat(filled.exitCode()).as(filled.errors()).isZero();
    work(form.fault().dividedBy(3));
    Files.delete(other);
    // An alarm would spoil the next phase.
    site.etcdctl("alarm", "disarm");
  }

  /// The leader goes last, as with the operator.
  private void restartMembers() throws IOException {
    for (int i = 1; i <= Site.MEMBERS; i++) {
      MemberProcess member = site.member(Site.LEADER + i);
      countProtections();
      if (form.busyMachine()) {
        applications.betweenCalls(() -> site.stop(member));
      } else {
        site.stop(member);
      }
      applications.settle();
      site.start(member);
      // They return to their member. At a second move, the age of their token would be chance.
      idleAt.get(member).forEach(Application::close);
      applications.settle();
    }
    // A session that is no longer renewed ends only now.
    work(form.sessionTtl());
  }

  private void countProtections() throws IOException {
    for (int i = 0; i < Site.MEMBERS; i++) {
      MemberProcess member = site.member(i);
      Multiset<String> now = Site.metrics(member, "kvorum_protections_total");
      now.addAll(Site.metrics(member, HEALTH_STEPS));
      Multiset<String> before = counters.getOrDefault(member.program(), ImmutableMultiset.of());
      if (protections.addAll(Multisets.difference(now, before))) {
        log(member.name() + " has counted " + now + "\n" + Site.ordinaryLog(member));
      }
      counters.put(member.program(), now);
    }
  }
}
