package io.kvorum.node.sim;

import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.EventQuery;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Watches all keys. It receives each batch's events while it stays with one member, and reads
/// history after it switches members or a snapshot is installed. [SafetyChecker#watched] checks
/// that it sees every change once and in order.
final class SimulatedWatcher {
  private static final EventQuery.Bounds SMALL_PAGES = new EventQuery.Bounds(3, 1 << 20, 5);

  private final int number;
  private final Simulation simulation;
  private @Nullable SimulatedProcess followed;

  /// All changes up to here were seen.
  private long seenUpTo = 1;

  SimulatedWatcher(int number, Simulation simulation) {
    this.number = number;
    this.simulation = simulation;
  }

  /// Switches to another member.
  void moveTo(SimulatedProcess process) {
    followed = process;
    catchUp(process.state().view());
  }

  /// Moves only if the member it follows is gone.
  void moveIfLost(List<SimulatedProcess> living, RandomGenerator random) {
    SimulatedProcess now = followed;
    if ((now == null || !now.machine.isCurrentProcess(now)) && !living.isEmpty()) {
      moveTo(living.get(random.nextInt(living.size())));
    }
  }

  void applied(SimulatedProcess process, @Nullable List<Event> events, ReadView view) {
    if (process != followed || view.revision() <= seenUpTo) {
      return;
    }
    if (events == null) {
      catchUp(view);
    } else {
      List<Event> fresh = events.stream().filter(event -> event.revision() > seenUpTo).toList();
      see(fresh, view.revision());
    }
  }

  void restored(SimulatedProcess process, ReadView view) {
    if (process == followed) {
      if (simulation.bug == PlantedBug.WATCH_GAP_AT_RESTORE) {
        see(List.of(), Math.max(seenUpTo, view.revision()));
      } else {
        catchUp(view);
      }
    }
  }

  private void catchUp(ReadView view) {
    while (seenUpTo < view.revision()) {
      var query = new EventQuery(seenUpTo + 1, view.revision(), _ -> true, SMALL_PAGES, false);
      switch (view.events(query)) {
        case Outcome.EventPage(_, List<Event> events, long nextRevision, _) ->
            see(events, nextRevision - 1);
        case Outcome.RevisionCompacted(long compactRevision) -> {
          seenUpTo = compactRevision - 1;
          simulation.oracle.watchedFrom(number, compactRevision);
        }
        case Outcome other -> throw new IllegalStateException("no events but " + other);
      }
    }
  }

  private void see(List<Event> events, long upTo) {
    simulation.oracle.watched(number, events, upTo);
    seenUpTo = upTo;
  }
}
