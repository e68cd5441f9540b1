package io.kvorum.operator.cluster;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RemovalCause;
import io.kvorum.crds.StorageSpec;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.members.LastBackupRules;
import io.kvorum.operator.members.SpaceRules;
import io.kvorum.operator.members.SuspensionRules;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ClusterRecord.Replacement.Cause;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.Motive;
import io.kvorum.operator.model.Move;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.NodeView;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedStandby;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.PodState.NodeState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SnapshotProgress;
import io.kvorum.operator.model.SpaceUsage;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.model.StoreMemberRecord;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.testkit.Golden;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads one observation as text and answers with the step the planner takes on it, and with what a
/// person has to do.
///
/// `desired`, `cluster` and `list` lines change the defaults, which are a formed cluster of three
/// that nothing is done to; an `operation` line is a StoreOperation, a `schedule` line a
/// StoreBackupSchedule, and a `node` line a Node; every other line is a member: its name, then
/// words.
final class PlanScript {

  private static final Instant NOW = Instant.EPOCH.plus(Duration.ofDays(1));

  private final Map<String, String> desired = new HashMap<>();
  private final Map<String, String> cluster = new HashMap<>();
  private final List<ObservedMember> members = new ArrayList<>();
  private final List<MemberListEntry> listed = new ArrayList<>();
  private final List<OperationRequest> requests = new ArrayList<>();
  private final List<ObservedState.Schedule> schedules = new ArrayList<>();
  private final Naming naming = new Naming("demo", "default");
  private final Map<String, NodeView> nodes = new HashMap<>();
  private final Map<Step, ObservedState.Rejection> rejectedSteps = new HashMap<>();
  private String unknown = "";
  private String leader = "";

  private PlanScript() {}

  static String plan(Golden.Case command) {
    var script = new PlanScript();
    List<Map<String, String>> lines = new ArrayList<>();
    for (String line : command.input().lines().toList()) {
      lines.add(words(line));
    }
    return script.step(lines) + "\n";
  }

  private static Map<String, String> words(String line) {
    var words = new HashMap<String, String>();
    String[] parts = line.trim().split(" +", -1);
    words.put("", parts[0]);
    for (int i = 1; i < parts.length; i++) {
      int equals = parts[i].indexOf('=');
      words.put(
          equals < 0 ? parts[i] : parts[i].substring(0, equals),
          equals < 0 ? "" : parts[i].substring(equals + 1));
    }
    return words;
  }

  private String step(List<Map<String, String>> lines) {
    for (var line : lines) {
      if (line.containsKey("leader")) {
        leader = id(line);
      }
    }
    for (var line : lines) {
      switch (line.getOrDefault("", "")) {
        case "desired" -> desired.putAll(line);
        case "cluster" -> cluster.putAll(line);
        case "list" -> unknown = "the call timed out";
        case "node" ->
            nodes.put(
                line.getOrDefault("name", ""),
                new NodeView(
                    line.getOrDefault("zone", ""),
                    !line.containsKey("down"),
                    line.containsKey("cordoned"),
                    line.containsKey("cordoned") || line.containsKey("pressure"),
                    !line.containsKey("unfit"),
                    Stream.of("cordoned", "pressure", "unfit", "down")
                        .noneMatch(line::containsKey)));
        case "schedule" ->
            schedules.add(
                new ObservedState.Schedule(
                    line.getOrDefault("name", "nightly"),
                    line.containsKey("paused"),
                    number(line, "saved", 0)));
        case "operation" -> requests.add(request(line));
        default -> member(line);
      }
    }
    if (cluster.containsKey("stepRejected")) {
      // Kubernetes has been rejecting the planner's first choice for that long.
      rejectedSteps.put(
          Planner.next(desired(), observed()).step().identity(),
          new ObservedState.Rejection(
              "a policy forbids it",
              ago(cluster.getOrDefault("stepRejected", "")),
              NOW,
              cluster.containsKey("forItsSettings"),
              false));
    }
    Step step = Planner.next(desired(), observed()).step();
    var s = new Situation(desired(), observed());
    return StepText.of(step)
        + members.stream()
            .filter(member -> member.name().equals(cluster.get("advice")))
            .map(member -> "\nAdvice — " + s.remediation(member).next())
            .collect(Collectors.joining())
        + Stall.of(desired(), observed())
            .map(stall ->
                "\n%s %s — %s"
                    .formatted(
                        stall.isPermanent() ? "Stalled" : "Waiting",
                        stall.reason().text(),
                        stall.why()))
            .orElse("")
        + SpaceRules.quotaRejection(desired(), members)
            .map("\nStalled InvalidSpec — "::concat)
            .orElse("")
        + SuspensionRules.rejection(desired(), observed())
            .map("\nWarning InvalidSpec — "::concat)
            .orElse("")
        + LastBackupRules.unarchived(s)
            .filter(_ -> step instanceof Step.Done)
            .map(warning ->
                "\nWarning %s — %s".formatted(warning.reason().text(), warning.message()))
            .orElse("");
  }

  /// `replace=MEMBER` or `move=MEMBER`; `running` or `waiting`, with its age, or `wiped` while it
  /// ran. Or `recover=MEMBER`, or `rollout=GENERATION`. The cluster's generation is 1.
  private OperationRequest request(Map<String, String> line) {
    if (line.containsKey("rollout")) {
      return rollout(line);
    }
    if (line.containsKey("recover")) {
      String name = "op" + (requests.size() + 1);
      return new OperationRequest(
          name,
          name,
          OperationType.RECOVER_QUORUM,
          line.getOrDefault("recover", ""),
          OperationRequest.Progress.NONE,
          null,
          line.getOrDefault("confirm", "c1"),
          0);
    }
    boolean moves = line.containsKey("move");
    String member = line.getOrDefault(moves ? "move" : "replace", "");
    String age = line.getOrDefault("running", line.get("waiting"));
    String doing = moves ? "transferring leadership to " : "a new member is replacing ";
    return new OperationRequest(
        "op" + (requests.size() + 1),
        "u",
        moves ? OperationType.MOVE_LEADER : OperationType.REPLACE_MEMBER,
        member,
        line.containsKey("running")
            ? new OperationRequest.Progress(
                OperationRequest.Phase.RUNNING,
                Reason.RUNNING,
                doing + member,
                member,
                id(Map.of("", member)))
            : new OperationRequest.Progress(
                OperationRequest.Phase.QUEUED,
                Reason.QUEUED,
                "",
                line.containsKey("wiped") ? member : "",
                ""),
        age == null ? null : ago(age),
        "",
        0);
  }

  /// `left` names the members that its status lists.
  private OperationRequest rollout(Map<String, String> line) {
    String age = line.get("running");
    return new OperationRequest(
        "op" + (requests.size() + 1),
        "u",
        OperationType.ROLLOUT,
        "",
        age == null
            ? OperationRequest.Progress.NONE
            : OperationRequest.Progress.NONE.to(
                OperationRequest.Phase.RUNNING,
                Reason.RUNNING,
                "the members restart one at a time; still to restart: " + line.get("left")),
        age == null ? null : ago(age),
        "",
        number(line, "rollout", 0));
  }

  private static String id(Map<String, String> line) {
    String name = line.getOrDefault("", "");
    return line.getOrDefault("id", "id" + name.substring(name.lastIndexOf('-') + 1));
  }

  private DesiredState desired() {
    return new DesiredState(
        naming,
        Integer.parseInt(desired.getOrDefault("replicas", "3")),
        Integer.parseInt(desired.getOrDefault("maxLearners", "2")),
        desired.containsKey("paused"),
        desired.containsKey("https") ? Scheme.HTTPS : Scheme.HTTP,
        new DesiredState.Templates("t1", "t1s"),
        Long.parseLong(desired.getOrDefault("volume", "100")),
        new DesiredState.Quota(
            number(desired, "quota", 100), false, !desired.containsKey("noCompaction")),
        new DesiredState.Retention(
            desired.containsKey("keepOnScaleDown"), desired.containsKey("keepOnReplace"), true),
        StorageSpec.ExistingVolumes.valueOf(desired.getOrDefault("existingVolumes", "WAIT")),
        desired.containsKey("window") ? List.of(window()) : List.of(),
        new DesiredState.FailurePolicy(
            !desired.containsKey("manual"),
            Duration.ofMinutes(5),
            Duration.ofHours(2),
            !desired.containsKey("waitForNode"),
            5,
            Duration.ofMinutes(10)),
        Optional.ofNullable(desired.get("restore")).map(FakeRecovery::source).orElse(null),
        desired.containsKey("upstream"),
        "pod",
        null,
        Optional.ofNullable(cluster.get("suspend")).stream()
            .flatMap(names -> Stream.of(names.split(",", -1)))
            .collect(Collectors.toSet()),
        null);
  }

  /// An hour of a day, of which the present moment is the first.
  private MaintenanceWindow window() {
    DayOfWeek day = DayOfWeek.valueOf(desired.getOrDefault("window", ""));
    return new MaintenanceWindow(
        Set.of(day), LocalTime.MIDNIGHT, Duration.ofHours(1), ZoneOffset.UTC);
  }

  private ObservedState observed() {
    boolean formed = !cluster.containsKey("new");
    int voters = (int) listed.stream().filter(l -> !l.learner()).count();
    int most = Math.max(voters, Math.max(1, desired().replicas()));
    int budget = Math.min(Situation.quorum(most), most - 1);
    return new ObservedState(
        NOW,
        clusterRecord(formed, voters),
        new ObservedState.Supports(
            true,
            true,
            Optional.ofNullable(cluster.get("formerService")).stream().toList(),
            OptionalInt.of(Integer.parseInt(cluster.getOrDefault("budget", "" + budget))),
            ObservedState.BootstrapState.valueOf(
                cluster.getOrDefault("configMap", formed ? "EXISTING" : "NEW")),
            false,
            List.of(),
            false),
        members,
        unknown.isEmpty() ? new ReadResult.Known<>(listed) : new ReadResult.Unknown<>(unknown),
        "c1",
        leftovers(),
        new ObservedState.Rejected(
            Optional.ofNullable(cluster.get("podRejected"))
                .map(why -> why.replace('_', ' '))
                .or(() -> SpaceRules.quotaRejection(desired(), members))
                .map(why -> new Finding(Reason.INVALID_SPEC, why))
                .orElse(null),
            rejectedSteps),
        requests,
        new RecoveryState(
            new RestoreJobState.Absent(),
            null,
            number(cluster, "revision", 0),
            Map.of(),
            Set.of(),
            List.of(),
            List.of(),
            List.of()),
        CertificateState.NONE,
        nodes,
        ObservedStandby.NONE,
        1,
        schedules());
  }

  private ReadResult<List<ObservedState.Schedule>> schedules() {
    return cluster.containsKey("schedulesUnknown")
        ? new ReadResult.Unknown<>("the call timed out")
        : new ReadResult.Known<>(schedules);
  }

  /// `hibernates=AGE`, with `awaits=REVISION` or `stops`.
  private ClusterRecord.@Nullable Hibernation hibernation() {
    String age = cluster.get("hibernates");
    return age == null
        ? null
        : new ClusterRecord.Hibernation(
            ago(age),
            cluster.containsKey("awaits") ? number(cluster, "awaits", 0) : null,
            cluster.containsKey("stops"));
  }

  private ObservedState.Leftovers leftovers() {
    String stray = cluster.get("stray");
    String volume = cluster.get("orphan");
    return new ObservedState.Leftovers(
        stray == null
            ? List.of()
            : List.of(
                new ObservedState.Stray(stray, "u", false, new MemberHealth.Silent("rejected"))),
        new TreeMap<>(volume == null ? Map.of() : Map.of(volume, Scheme.HTTP)),
        Integer.parseInt(cluster.getOrDefault("highestVolume", "0")),
        new ObservedState.Earlier(
            List.of(),
            false,
            Stream.of(cluster.getOrDefault("earlier", "").split(";", -1))
                .filter(volumes -> !volumes.isEmpty())
                .map(volumes -> List.of(volumes.split(",", -1)))
                .toList()),
        Optional.ofNullable(cluster.get("redundant")).map(List::of).orElse(List.of()),
        members.stream().filter(m -> m.record().otherData()).map(ObservedMember::name).toList());
  }

  private ClusterRecord clusterRecord(boolean formed, int voters) {
    String[] change = cluster.getOrDefault("op", "").split(":", -1);
    return new ClusterRecord(
        formed,
        formed && !cluster.containsKey("neverSeen") ? "c1" : null,
        Integer.parseInt(cluster.getOrDefault("serial", "3")),
        change.length < 2
            ? null
            : new ChangeRecord(
                1, ago(change.length > 2 ? change[2] : "0m"), "test", plan(change[0], change[1])),
        replacement("replaced", Cause.FAILURE),
        null,
        1,
        DataOrigin.NONE,
        new ClusterRecord.LastSeen(
            Integer.parseInt(cluster.getOrDefault("lastVoters", "" + voters)),
            desired().replicas() > 0,
            cluster.getOrDefault("proven", "pod"),
            Optional.ofNullable(cluster.get("canary")).map(List::of).orElse(List.of()),
            Map.of(),
            number(cluster, "lastRevision", 0)),
        hibernation(),
        null,
        null);
  }

  /// A replacement with a `motive` is a move, and one that `replaces` nobody is a move of 0.1.0.
  private Change plan(String type, String member) {
    String motive = cluster.get("motive");
    Cause ofMove = "DEGRADED".equals(motive) ? Cause.DEGRADATION : Cause.DISPLACEMENT;
    ClusterRecord.Replacement old =
        replacement("replaces", motive == null ? Cause.FAILURE : ofMove);
    return switch (ChangeType.valueOf(type)) {
      case BOOTSTRAP_CLUSTER -> new Change.Bootstrap(member);
      case ADOPT_VOLUMES -> new Change.Adopt(member);
      case RECOVER_QUORUM -> new Change.Recover(member);
      case RESTORE_CLUSTER -> new Change.Restore(member);
      case ADD_MEMBER -> new Change.Grow(member);
      case REMOVE_MEMBER -> new Change.Shrink(member, Optional.ofNullable(old));
      case UPDATE_MEMBER -> new Change.Restart(member);
      case REPLACE_MEMBER ->
          old == null
              ? new Change.UnplannedMove(member)
              : motive == null
                  ? new Change.Replace(member, old)
                  : new Move(member, old, Motive.valueOf(motive));
    };
  }

  private ClusterRecord.@Nullable Replacement replacement(String key, Cause cause) {
    String[] parts = cluster.getOrDefault(key, "").split(":", -1);
    return parts.length < 2
        ? null
        : new ClusterRecord.Replacement(parts[0], ago(parts[1]), "test", cause, List.of());
  }

  private static Instant ago(String minutes) {
    return NOW.minus(Duration.ofMinutes(Long.parseLong(minutes.replace("m", ""))));
  }

  private void member(Map<String, String> line) {
    String name = line.getOrDefault("", "");
    boolean learner = line.containsKey("learner");
    MemberHealth health = health(line, learner);
    Scheme scheme = line.containsKey("https") ? Scheme.HTTPS : Scheme.HTTP;
    boolean foreign = naming.serial(name).isEmpty();
    if (!line.containsKey("unlisted")) {
      String url = foreign ? "http://" + name + ":2380" : naming.peerUrl(name, scheme);
      listed.add(
          new MemberListEntry(
              id(line),
              line.containsKey("unstarted") ? "" : name,
              url,
              learner,
              health,
              snapshot(line)));
    }
    if (!foreign && !line.containsKey("norecord")) {
      members.add(
          new ObservedMember(
              name,
              name,
              naming.serial(name).orElseThrow(),
              line.containsKey("seed"),
              ago(line.getOrDefault("age", "60m")),
              record(line, learner)
                  .withOtherData(line.containsKey("otherData"))
                  .withRemovalCause(
                      Optional.ofNullable(line.get("leaves"))
                          .map(RemovalCause::valueOf)
                          .orElse(null)),
              pod(line),
              volume(line),
              health));
    }
  }

  /// `fetched=PERCENT:AGE,...`, oldest first.
  private static @Nullable SnapshotProgress snapshot(Map<String, String> line) {
    return Optional.ofNullable(line.get("fetched")).stream()
        .flatMap(all -> Stream.of(all.split(",", -1)))
        .map(each -> each.split(":", -1))
        .map(each -> new SnapshotProgress(Integer.parseInt(each[0]), ago(each[1]), 0))
        .reduce(SnapshotProgress::then)
        .orElse(null);
  }

  private MemberHealth health(Map<String, String> line, boolean learner) {
    if (line.containsKey("silent")) {
      return new MemberHealth.Silent("rejected");
    }
    if (line.containsKey("wrongCluster")) {
      return new MemberHealth.WrongCluster("c9");
    }
    return new MemberHealth.Up(
        line.getOrDefault("answersAs", id(line)),
        line.containsKey("leaderless") ? "" : leader,
        learner,
        space(line),
        Stream.concat(
                Stream.ofNullable(cluster.get("nospace"))
                    .map(id -> new StoreAlarm(StoreAlarm.Type.NOSPACE, String.valueOf(id))),
                Stream.ofNullable(line.get("hash"))
                    .map(_ -> new StoreAlarm(StoreAlarm.Type.CORRUPT, "id1")))
            .toList(),
        switch (line.getOrDefault("hash", "")) {
          case "" -> new MemberHealth.Hash.Unknown();
          case "hashing" -> new MemberHealth.Hash.Running();
          case String value -> new MemberHealth.Hash.Known(value);
        },
        "c1",
        line.getOrDefault("degraded", ""),
        line.containsKey("closed"),
        line.getOrDefault("version", ""),
        incompatiblePeers(line));
  }

  /// `rejects=ID:VERSION,...`
  private List<MemberHealth.IncompatiblePeer> incompatiblePeers(Map<String, String> line) {
    return Optional.ofNullable(line.get("rejects")).stream()
        .flatMap(all -> Stream.of(all.split(",", -1)))
        .map(each -> each.split(":", -1))
        .map(each ->
            new MemberHealth.IncompatiblePeer(
                each[0],
                each[1],
                "member %s lacks a header that member %s requires".formatted(each[0], id(line))))
        .toList();
  }

  private SpaceUsage space(Map<String, String> line) {
    long live = number(line, "live", 0);
    return new SpaceUsage(
        number(line, "file", live),
        live,
        0,
        number(line, "fullDisk", 0),
        number(line, "quota", 100),
        number(cluster, "oldRevision", 0),
        line.containsKey("defragmented"));
  }

  private static long number(Map<String, String> line, String word, long otherwise) {
    return Long.parseLong(line.getOrDefault(word, "" + otherwise));
  }

  private StoreMemberRecord record(Map<String, String> line, boolean learner) {
    String url =
        naming.peerUrl(
            line.getOrDefault("", ""), line.containsKey("https") ? Scheme.HTTPS : Scheme.HTTP);
    @Nullable String memberId = line.containsKey("noId") ? null : id(line);
    @Nullable String volume = line.containsKey("noVolume") ? null : "v";
    if (line.containsKey("suspect")) {
      return new StoreMemberRecord(
          learner
              ? MemberPhase.LEARNER
              : line.containsKey("fullDisk") ? MemberPhase.VOTER : MemberPhase.UNREACHABLE,
          url,
          memberId,
          volume,
          line.getOrDefault("on", ""),
          new StoreMemberRecord.Outage(
              ago(line.getOrDefault("suspect", "")), NOW, line.containsKey("drained")),
          line.getOrDefault("because", "").replace('_', ' '));
    }
    if (line.containsKey("gone")) {
      return new StoreMemberRecord(
          MemberPhase.REMOVED,
          url,
          memberId,
          volume,
          line.getOrDefault("on", ""),
          null,
          "it is no longer in the member list");
    }
    MemberPhase phase =
        memberId == null ? MemberPhase.JOINING : learner ? MemberPhase.LEARNER : MemberPhase.VOTER;
    return new StoreMemberRecord(
        phase, url, memberId, volume, line.getOrDefault("on", ""), null, "");
  }

  private static ReadResult<VolumeState> volume(Map<String, String> line) {
    long bytes = Long.parseLong(line.getOrDefault("bytes", "100"));
    long capacity = Long.parseLong(line.getOrDefault("capacity", "" + bytes));
    return switch (line.getOrDefault("volume", "ok")) {
      case "unknown" -> new ReadResult.Unknown<>("the call timed out");
      case "gone" -> new ReadResult.Known<>(new VolumeState.Absent());
      case "other" ->
          new ReadResult.Known<>(
              new VolumeState.Present("w", false, false, bytes, capacity, false));
      case "foreign" -> new ReadResult.Known<>(new VolumeState.Foreign());
      case "lost" ->
          new ReadResult.Known<>(new VolumeState.Present("v", false, true, bytes, capacity, false));
      case "deleting" ->
          new ReadResult.Known<>(new VolumeState.Present("v", true, false, bytes, capacity, false));
      default ->
          new ReadResult.Known<>(
              new VolumeState.Present(
                  "v", false, false, bytes, capacity, line.containsKey("outdated")));
    };
  }

  private static PodState.Role role(Map<String, String> line) {
    if (line.containsKey("suspended")) {
      return PodState.Role.SUSPENDED;
    }
    return line.containsKey("learner") || line.containsKey("labelledLearner")
        ? PodState.Role.LEARNER
        : PodState.Role.VOTER;
  }

  private PodState pod(Map<String, String> line) {
    String pod = line.getOrDefault("pod", line.containsKey("silent") ? "running" : "ready");
    if (pod.equals("none")) {
      return new PodState.Absent();
    }
    PodState.Phase phase =
        switch (pod) {
          case "pending" -> PodState.Phase.PENDING;
          case "finished" -> PodState.Phase.FINISHED;
          default -> PodState.Phase.RUNNING;
        };
    String exit = line.get("exit");
    return new PodState.Present(
        "u",
        line.containsKey("terminating"),
        phase,
        pod.equals("ready"),
        line.getOrDefault("template", line.containsKey("https") ? "t1s" : "t1"),
        role(line),
        NodeState.valueOf(line.getOrDefault("node", "READY")),
        PodState.Problem.valueOf(line.getOrDefault("problem", "NONE")),
        Integer.parseInt(line.getOrDefault("restarts", "0")),
        exit == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(exit)),
        Stream.of(line.getOrDefault("toldOf", "demo-1,demo-2,demo-3").split(",", -1))
            .map(name ->
                naming.peerUrl(name, line.containsKey("https") ? Scheme.HTTPS : Scheme.HTTP))
            .collect(Collectors.toSet()),
        new PodState.Placement(
            line.getOrDefault("node", "").equals("UNBOUND") ? "" : line.getOrDefault("on", ""),
            line.getOrDefault("zone", ""),
            line.containsKey("restricted"),
            line.containsKey("metCordon") ? 1 : 0,
            line.containsKey("narrowed"),
            line.containsKey("enlarged"),
            line.containsKey("nodeOrdered")));
  }
}
