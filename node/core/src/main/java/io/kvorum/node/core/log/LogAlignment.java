package io.kvorum.node.core.log;

import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// Checks at startup that the log and the state fit together.
///
/// An entry is applied only after it is durable in the local log. A healthy log therefore contains
/// the last applied entry or begins right after it. There is one exception: a member may crash
/// after installing a snapshot and before restarting its log. The installed state carries a mark
/// until the log has been restarted.
///
/// Without that mark, a log that lacks applied entries has lost data, perhaps including entries and
/// votes that others rely on. The member must stop, because it could help to elect a leader that
/// lacks acknowledged entries.
public final class LogAlignment {
  private LogAlignment() {}

  /// Aligns a newly opened log with the state, and returns the hard state to start with.
  ///
  /// @param applied the state's last applied position
  /// @param installed the position of the installed snapshot, if the state still carries its mark
  /// @throws DamagedLogException if the log or the state has lost data; nothing has been changed
  public static HardState align(
      Log log, String logPath, LogPosition applied, @Nullable LogPosition installed) {
    Recovered found = log.recovered();
    if (continues(log::term, found, logPath, applied, installed)) {
      return found.hardState();
    }
    HardState follows = following(found.hardState(), applied);
    log.restart(applied, follows);
    return follows;
  }

  /// Whether the log continues the state. If not, an installed snapshot has made the log obsolete.
  ///
  /// @param terms the term of each entry in the log
  /// @throws DamagedLogException if the log or the state has lost data
  static boolean continues(
      LongUnaryOperator terms,
      Recovered found,
      String logPath,
      LogPosition applied,
      @Nullable LogPosition installed) {
    if (found.start().index() > applied.index()) {
      throw new DamagedLogException(
          logPath,
          "the log begins after entry %s (term/index), but the state ends at %s: the state database has lost synced data"
              .formatted(found.start(), applied));
    }
    if (found.last().index() >= applied.index()
        && terms.applyAsLong(applied.index()) == applied.term()) {
      return true;
    }
    if (!applied.equals(installed)) {
      throw new DamagedLogException(
          logPath,
          "the log ends at %s (term/index) and lacks entry %s, which the state has applied: synced entries and votes are lost"
              .formatted(found.last(), applied));
    }
    return false;
  }

  /// The hard state after a snapshot. It keeps the term and vote unless the snapshot's term is
  /// newer, and commits up to the snapshot.
  static HardState following(HardState before, LogPosition snapshot) {
    boolean knewTerm = before.term() >= snapshot.term();
    return new HardState(
        knewTerm ? before.term() : snapshot.term(),
        knewTerm ? before.vote() : MemberId.NONE,
        snapshot.index());
  }
}
