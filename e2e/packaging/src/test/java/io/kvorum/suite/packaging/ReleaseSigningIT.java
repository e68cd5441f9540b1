package io.kvorum.suite.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Who may sign in the release workflow, and the step that does it.
@Tag("packaging")
final class ReleaseSigningIT {

  private static final String FILES_AND_KEYS =
      """
      mkdir release && (cd release && echo program >file && sha256sum file >SHA256SUMS)
      new_key() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256; }
      export RELEASE_KEY=$(new_key)
      export PUBLIC_KEY=$(openssl pkey -pubout <<<"$RELEASE_KEY")
      """;

  private final JsonNode jobs;
  @TempDir private Path directory;

  ReleaseSigningIT() throws IOException {
    Path workflow = ProjectRoot.find().resolve(".github/workflows/release.yaml");
    jobs = new YAMLMapper().readTree(workflow.toFile()).path("jobs");
  }

  @Test
  void jobsThatCanSign_haveNoCheckout_andTheOneWithTheKeyHasNoActions() {
    assertThat(jobsWith("secrets")).containsExactly("sign");
    assertThat(jobs.path("sign").findValuesAsText("uses")).isEmpty();
    assertThat(jobsWith("id-token")).containsExactly("sign-in-registry");
    assertThat(jobs.path("sign-in-registry").findValuesAsText("uses"))
        .singleElement()
        .asString()
        .startsWith("sigstore/cosign-installer@");
  }

  @Test
  void nothingIsSigned_beforeEveryTierOfTestsHasPassed() {
    assertThat(jobs.at("/sign/needs").asText()).isEqualTo("build");
    for (String tier : List.of("gate", "nightly", "kind")) {
      assertThat(jobs.at("/build/needs")).map(JsonNode::asText).contains(tier);
      assertThat(jobs.path(tier).path("uses").asText()).endsWith("/" + tier + ".yaml");
    }
  }

  @Test
  void signature_fitsThePublicKey_andTheKeyIsNotPublished() {
    Program.Result result = signAfter("");

    assertThat(result.exitCode()).as(result.errors()).isZero();
    assertThat(result.output()).contains("Verified OK");
    assertThat(directory.resolve("release").toFile().list())
        .containsExactlyInAnyOrder("file", "SHA256SUMS", "SHA256SUMS.sig", "kvorum.pub");
  }

  @Test
  void alteredFile_isNotSigned() {
    assertThat(signAfter("echo forged >release/file").exitCode()).isNotZero();
    assertThat(directory.resolve("release/SHA256SUMS.sig")).doesNotExist();
  }

  @Test
  void wrongKey_stopsTheRelease() {
    Program.Result result = signAfter("RELEASE_KEY=$(new_key)");

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.output()).containsIgnoringCase("Verification failure");
  }

  private List<String> jobsWith(String word) {
    return jobs.propertyStream()
        .filter(job -> job.getValue().toString().contains(word))
        .map(Map.Entry::getKey)
        .toList();
  }

  private Program.Result signAfter(String change) {
    Program.needs("openssl");
    String step = jobs.at("/sign/steps/1/run").asText();
    return Program.command("bash", "-ec", FILES_AND_KEYS + change + "\n" + step)
        .in(directory)
        .run(Duration.ofMinutes(1));
  }
}
