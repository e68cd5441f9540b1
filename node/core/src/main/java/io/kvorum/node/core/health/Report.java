package io.kvorum.node.core.health;

/// What a voter tells one peer about its health, once a period. All times are milliseconds.
///
/// @param readyVoters the voters that it hears and that are ready: with itself, without the
///   receiver. 0 while it is starting
/// @param cutOff how long it has had no contact with a leader
/// @param applied its applied index
/// @param delay its longest delay, in its worse periods
/// @param waiting how long its calls wait now
/// @param probed whether a probe has just measured that wait
/// @param writeBytes the size of its writes that have waited, for the probes of all
public record Report(
    HealthState.Step step,
    int readyVoters,
    long cutOff,
    long applied,
    long delay,
    long waiting,
    boolean outOfRoom,
    boolean probed,
    int writeBytes,
    Echo echo) {

  /// A time on the clock of one process. Only that process can compare it with another.
  public record Stamp(long session, long millis) {}

  /// Measures the round trip without a reply of its own, as NTP does.
  ///
  /// @param received the stamp of the receiver's last report that arrived
  /// @param heldMillis how long ago it arrived
  public record Echo(Stamp sent, Stamp received, long heldMillis) {}
}
