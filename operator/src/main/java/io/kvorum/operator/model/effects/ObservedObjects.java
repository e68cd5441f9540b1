package io.kvorum.operator.model.effects;

import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.ObservedState.Leftovers;
import io.kvorum.operator.model.ObservedState.Stray;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.model.effects.MemberObjects.Claim;
import io.kvorum.operator.model.effects.MemberObjects.Recorded;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Where an observation shows the [MemberObjects] of one name: in a member if there is a
/// StoreMember, and otherwise among the leftovers.
final class ObservedObjects {
  private final Naming naming;
  private final ObservedState seen;
  private final String name;
  private final @Nullable ObservedMember member;

  ObservedObjects(Naming naming, ObservedState seen, String name) {
    this.naming = naming;
    this.seen = seen;
    this.name = name;
    this.member =
        seen.members().stream().filter(each -> each.name().equals(name)).findFirst().orElse(null);
  }

  /// Whether there is a StoreMember, or the name is unused. Too little is observed of a leftover,
  /// and of a recovery's new member.
  boolean areKnown() {
    ObservedMember candidate = seen.recovery().candidate();
    return (candidate == null || !candidate.name().equals(name))
        && (member != null
            || (!seen.existingVolumes().contains(name)
                && seen.leftovers().pods().stream().noneMatch(pod -> pod.name().equals(name))));
  }

  MemberObjects read() {
    var claim =
        new Claim(
            member != null && member.volume() instanceof ReadResult.Known<VolumeState>(var volume)
                ? volume
                : new VolumeState.Absent(),
            seen.leftovers().redundant().contains(name),
            seen.leftovers().otherData().contains(name));
    return member == null
        ? new MemberObjects(null, new PodState.Absent(), claim)
        : new MemberObjects(
            new Recorded(
                member.uid(), member.serial(), member.seed(), member.createdAt(), member.record()),
            member.pod(),
            claim);
  }

  /// The observation with these objects in their place.
  ObservedState with(MemberObjects objects) {
    MemberHealth health = member == null ? Effects.NOT_RUNNING : member.health();
    var members = new ArrayList<>(seen.members());
    var strays = new ArrayList<>(seen.leftovers().pods());
    var volumes = new TreeMap<>(seen.leftovers().volumes());
    members.removeIf(each -> each.name().equals(name));
    Claim claim = objects.claim();
    if (objects.storeMember() instanceof Recorded(var uid, var serial, var seed, var at, var r)) {
      ReadResult<VolumeState> volume =
          member != null && member.volume() instanceof ReadResult.Unknown<VolumeState> unknown
              ? unknown
              : new ReadResult.Known<>(claim.state());
      members.add(
          new ObservedMember(name, uid, serial, seed, at, r, objects.pod(), volume, health));
      members.sort(Comparator.comparingInt(ObservedMember::serial));
    } else {
      if (objects.pod() instanceof PodState.Present pod) {
        strays.add(new Stray(name, pod.uid(), pod.terminating(), health));
        strays.sort(Comparator.comparing(Stray::name));
      }
      if (member != null
          && claim.state() instanceof VolumeState.Present volume
          && !volume.terminating()
          && volume.capacity() > 0) {
        volumes.put(name, Scheme.of(member.record().peerUrl()));
      }
    }
    Leftovers left = seen.leftovers();
    int serial = claim.state() instanceof VolumeState.Present ? naming.serial(name).orElse(0) : 0;
    return seen.withMembers(members)
        .withLeftovers(
            new Leftovers(
                strays,
                volumes,
                Math.max(left.highestSerial(), serial),
                left.earlier(),
                mark(left.redundant(), claim.redundant()),
                mark(left.otherData(), claim.otherData())));
  }

  private List<String> mark(List<String> marked, boolean isMarked) {
    var names = new TreeSet<>(marked);
    if (isMarked) {
      names.add(name);
    } else {
      names.remove(name);
    }
    return List.copyOf(names);
  }
}
