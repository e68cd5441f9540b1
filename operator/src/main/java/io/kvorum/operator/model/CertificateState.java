package io.kvorum.operator.model;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What was observed of a cluster's certificates. Members mount a bundle, which follows a source.
///
/// @param planes the planes whose source is usable, or can be made so
/// @param fault what the user has to fix, with the object's name
/// @param usable whether every plane has a bundle that a new Pod can mount
/// @param authorities the CA certificates in the bundles, as PEM
/// @param expiries when the bundle of each plane expires
/// @param sharedAuthority the name of a CA of the peers that also signs for clients
public record CertificateState(
    List<OfPlane> planes,
    @Nullable String fault,
    boolean usable,
    String authorities,
    Map<Plane, Instant> expiries,
    @Nullable String sharedAuthority) {
  public static final CertificateState NONE =
      new CertificateState(List.of(), null, true, "", Map.of());

  public CertificateState(
      List<OfPlane> planes,
      @Nullable String fault,
      boolean usable,
      String authorities,
      Map<Plane, Instant> expiries) {
    this(planes, fault, usable, authorities, expiries, null);
  }

  /// The state of one plane. `bundle` is null until the source is ready and a bundle exists.
  public record OfPlane(Plane plane, Source source, @Nullable Bundle bundle) {}

  /// What the source of certificates lacks.
  public enum Source {
    NEEDS_AUTHORITY,
    NEEDS_CERTIFICATE,
    NEEDS_REQUEST,
    BEING_ISSUED,
    READY
  }

  /// How a bundle compares with its source.
  ///
  /// @param behind the members that would fail a handshake after the next step of a rotation
  /// @param unrefreshed those of them whose kubelet has not been asked to deliver the bundle
  /// @param applicationSecretIsCurrent also true if there is to be no such Secret
  public record Bundle(
      boolean trustsSource,
      boolean showsSource,
      boolean equalsSource,
      List<String> behind,
      List<String> unrefreshed,
      boolean applicationSecretIsCurrent,
      Overlap overlap) {}

  /// The time that applications get to move to a new CA.
  public sealed interface Overlap {
    /// The CA stays, no application uses it, or their time is over.
    record None() implements Overlap {}

    /// The applications' time has not begun.
    record Due() implements Overlap {}

    /// Members keep their old certificate until then.
    ///
    /// @param addsNames whether the members' next certificate has names that the present one lacks
    record Running(Instant until, boolean addsNames) implements Overlap {}

    /// Members present the source's certificate, and admit clients of a former CA until then.
    record Retaining(Instant until) implements Overlap {}
  }

  /// A state in which nothing can be done.
  public static CertificateState broken(String fault) {
    return new CertificateState(List.of(), fault, false, "", Map.of());
  }

  /// When the first bundle expires; empty without one.
  public Optional<Instant> firstExpiry() {
    return expiries.values().stream().min(Comparator.naturalOrder());
  }

  public CertificateState withSharedAuthority(@Nullable String name) {
    return new CertificateState(planes, fault, usable, authorities, expiries, name);
  }

  /// Combines the states of two planes.
  public CertificateState and(CertificateState other) {
    boolean both = usable && other.usable;
    var all = new HashMap<>(expiries);
    all.putAll(other.expiries);
    return new CertificateState(
        Stream.concat(planes.stream(), other.planes.stream()).toList(),
        fault == null ? other.fault : fault,
        both,
        both ? authorities + other.authorities : "",
        Map.copyOf(all));
  }
}
