package io.kvorum.node.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.runtime.config.SignMethod;
import io.kvorum.node.runtime.config.TokenSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which JSON web tokens count: by their dates, and by what became of their user since.
final class JwtTokensTest {

  private static final long NOW = 1_000;

  @TempDir Path folder;

  private final KvStateMachine kv =
      KvStateMachine.open(new MemoryStore(), ApplyBounds.within(1 << 20));
  private JwtKeys keys;
  private JwtTokens tokens;

  @BeforeEach
  void openWithUsers() throws Exception {
    Path secret = Files.writeString(folder.resolve("secret"), "secret");
    var spec = new TokenSpec.Jwt("", secret.toString(), SignMethod.HS256, Duration.ofMinutes(5));
    keys = JwtKeys.read(spec);
    tokens = new JwtTokens(spec, keys, () -> NOW);
    append(new Command.FeatureLevel(KvStateMachine.MAX_FEATURE_LEVEL));
    apply(new AuthCommand.UserAdd("root", "hash", false));
    apply(new AuthCommand.GrantRole("root", "root"));
    apply(new AuthCommand.UserAdd("alice", "hash", false));
    apply(new AuthCommand.Enable());
  }

  private void apply(AuthCommand command) {
    append(new Command.OnBehalf(Identity.CLUSTER, command));
  }

  private void append(Command command) {
    long index = kv.appliedIndex() + 1;
    kv.apply(List.of(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command))));
  }

  private Accounts accounts() {
    return kv.view().accounts();
  }

  /// Whether a token of alice's counts that has these claims as well.
  private boolean counts(long revision, String claims) {
    String content =
        encoded("{\"alg\":\"HS256\"}")
            + "."
            + encoded("{\"username\":\"alice\",\"revision\":%d%s}".formatted(revision, claims));
    byte[] signature = keys.sign(content.getBytes(StandardCharsets.US_ASCII));
    String token =
        content + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(signature);
    return tokens.resolve(token, accounts()) instanceof TokenProvider.Resolution.Valid;
  }

  private static String encoded(String json) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void dates() {
    long revision = accounts().revision();
    assertThat(counts(revision, "")).as("one without an end").isTrue();
    assertThat(counts(revision, ",\"exp\":1001")).isTrue();
    assertThat(counts(revision, ",\"exp\":1000")).isFalse();
    assertThat(counts(revision, ",\"exp\":\"never\"")).isFalse();
    assertThat(counts(revision, ",\"nbf\":1000")).isTrue();
    assertThat(counts(revision, ",\"nbf\":1001")).isFalse();
  }

  @Test
  void changesOfOthers_leaveIt() {
    long revision = accounts().revision();
    apply(new AuthCommand.ChangePassword("root", "new"));
    apply(new AuthCommand.RoleAdd("other"));
    assertThat(counts(revision, "")).isTrue();
  }

  @Test
  void newPassword_endsIt() {
    long revision = accounts().revision();
    apply(new AuthCommand.ChangePassword("alice", "new"));
    assertThat(counts(revision, "")).isFalse();
    assertThat(counts(accounts().revision(), "")).isTrue();
  }

  @Test
  void authOffAndOnAgain_endsIt() {
    long revision = accounts().revision();
    apply(new AuthCommand.Disable());
    apply(new AuthCommand.Enable());
    assertThat(counts(revision, "")).isFalse();
    assertThat(counts(accounts().revision(), "")).isTrue();
  }
}
