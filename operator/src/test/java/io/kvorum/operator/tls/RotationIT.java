package io.kvorum.operator.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.store.MemberEndpoint.Certificates;
import io.kvorum.testkit.Seeds;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The source changes at any moment, and each kubelet brings the bundle to its member when it
/// likes.
@Tag("kubernetes")
final class RotationIT {

  private static final Certificates EMPTY = new Certificates("any", Map.of());
  private static final int STEPS = 40;

  private final List<Certificates> sources = new ArrayList<>();

  /// Three authorities with two certificates each. The second names the first authority, too.
  @BeforeEach
  void issue() throws GeneralSecurityException {
    for (int i = 0; i < 3; i++) {
      OperatorCa authority = OperatorCa.of(EMPTY, Instant.now());
      sources.add(authority.issue(EMPTY, "one", List.of("member")));
      Certificates second = authority.issue(EMPTY, "two", List.of("member"));
      sources.add(second.with("ca.crt", second.pem("ca.crt") + sources.getFirst().pem("ca.crt")));
    }
  }

  @Test
  void members_trustEachOtherAllAlong_andEndWithTheSource() {
    Seeds.forEach(30, random -> assertThat(staysConnected(random, true)).isTrue());
  }

  @Test
  void operatorThatWaitsForNoEvidence_isFound() throws GeneralSecurityException {
    boolean connected = true;
    for (int seed = 0; seed < 10; seed++) {
      connected &= staysConnected(new SplittableRandom(seed), false);
    }
    assertThat(connected).isFalse();
  }

  private boolean staysConnected(RandomGenerator random, boolean asks)
      throws GeneralSecurityException {
    Certificates source = sources.getFirst();
    Certificates bundle = source;
    var files = new ArrayList<>(Collections.nCopies(3, bundle));
    var members = new Members(asks ? files : List.of());
    for (int step = 0; step < STEPS; step++) {
      switch (random.nextInt(8)) {
        case 0 -> source = sources.get(random.nextInt(sources.size()));
        case 1, 2, 3 -> bundle = Rotation.next(bundle, source, members).bundle();
        default -> files.set(random.nextInt(files.size()), bundle);
      }
      if (files.stream()
          .distinct()
          .anyMatch(shown -> !new Members(files).notAccepting(shown).isEmpty())) {
        return false;
      }
    }
    for (int step = 0; step < 3; step++) {
      Collections.fill(files, bundle);
      bundle = Rotation.next(bundle, source, members).bundle();
    }
    assertThat(Rotation.next(bundle, source, members)).isEqualTo(new Rotation(source, ""));
    return true;
  }

  private record Members(List<Certificates> files) implements Rotation.Evidence {

    @Override
    public List<String> notAccepting(Certificates next) {
      return files.stream()
          .distinct()
          .filter(own -> !accepts(own, next))
          .map(Certificates::secret)
          .toList();
    }

    private static boolean accepts(Certificates own, Certificates shown) {
      try {
        return own.chain("ca.crt").stream()
            .anyMatch(each -> CertificateCheck.isTrustAnchorOf(each, shown));
      } catch (CertificateException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public List<String> notShowing(Certificates next) {
      return files.stream()
          .filter(own -> !own.pem("tls.crt").equals(next.pem("tls.crt")))
          .map(Certificates::secret)
          .toList();
    }
  }
}
