package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.Demo;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.MemberListEntry;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AbsenceRulesTest {
  private static final Step REMOVAL =
      new Step.RemoveMember("demo-3", "3", RemovalCause.ABANDONED, "");

  private static Situation withThird(MemberHealth health) {
    var list = List.of(entry("1", up("1")), entry("2", up("2")), entry("3", health));
    return new Situation(
        Demo.settings("").desired(),
        Demo.observed(
            ClusterRecord.NONE.formed("c1"),
            List.of(),
            new ReadResult.Known<>(list),
            CertificateState.NONE));
  }

  private static MemberListEntry entry(String id, MemberHealth health) {
    return new MemberListEntry(id, "demo-" + id, "http://" + id, false, health);
  }

  private static MemberHealth up(String id) {
    return new MemberHealth.Up(id, "1", false);
  }

  @Test
  void secrets_areReadAgain_beforeASilentMemberIsRemoved() {
    assertThat(AbsenceRules.mustConfirmSecrets(withThird(new MemberHealth.Silent("")), REMOVAL))
        .isTrue();
  }

  @Test
  void secrets_areNotReadAgain_forARemovalWhileAllMembersAnswer() {
    assertThat(AbsenceRules.mustConfirmSecrets(withThird(up("3")), REMOVAL)).isFalse();
  }
}
