package io.kvorum.operator.model;

/// A member's volume claim as Kubernetes shows it.
public sealed interface VolumeState {

  /// There is no claim; this was confirmed by the API server, not by a cache.
  record Absent() implements VolumeState {}

  /// A claim with this name exists, but belongs to something else.
  record Foreign() implements VolumeState {}

  /// The claim exists. `lost` means that its volume is gone. `bytes` is the requested size, and
  /// `capacity` is the actual size, or 0 until the claim is bound. `outdated` means that the spec
  /// has since asked for another class or a smaller size. `found` means that the operator did not
  /// create it for this StoreMember and has not seen that member healthy on it, so it may hold
  /// anything.
  record Present(
      String uid,
      boolean terminating,
      boolean lost,
      long bytes,
      long capacity,
      boolean outdated,
      boolean found)
      implements VolumeState {
    /// A claim that the operator has created.
    public Present(
        String uid,
        boolean terminating,
        boolean lost,
        long bytes,
        long capacity,
        boolean outdated) {
      this(uid, terminating, lost, bytes, capacity, outdated, false);
    }
  }
}
