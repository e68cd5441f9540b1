package io.kvorum.node.core.health;

/// What a member tells one peer about its health.
///
/// @param degraded whether the sender is escalating
/// @param alert whether it doubts a link, and asks for frequent reports
/// @param healthyVoters the voters that it hears and that are not degraded: with itself, without
///   the receiver. 0 while it is starting
/// @param delays its delays in its worse periods
/// @param syncMillis its latest sync
/// @param peakMillicores the most CPU that it has ever got in a period
public record Report(
    boolean degraded,
    boolean alert,
    int healthyVoters,
    Delays delays,
    long syncMillis,
    long peakMillicores,
    Echo echo) {

  /// A time on the clock of one process. Only that process can compare it with another.
  public record Stamp(long session, long millis) {}

  /// Measures the round trip without a reply of its own, as NTP does.
  ///
  /// @param received the stamp of the receiver's last report that arrived
  /// @param heldMillis how long ago it arrived
  /// @param delayMillis the delay that the sender saw on this link in its last period
  public record Echo(Stamp sent, Stamp received, long heldMillis, long delayMillis) {}
}
