package io.kvorum.node.server.api.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.config.SignMethod;
import io.kvorum.node.config.TokenSpec;
import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Identity;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.net.tls.Pem;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Which JSON web tokens count: by their dates, and by what became of their user since.
final class JwtTokensTest {

  private static final long NOW = 1_000;

  @TempDir Path directory;

  private final KvStateMachine kv = KvStateMachine.open(new MemoryStore());
  private JwtTokens tokens;

  @BeforeEach
  void openWithUsers() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "secret");
    var spec = new TokenSpec.Jwt("", secret.toString(), SignMethod.HS256, Duration.ofMinutes(5));
    tokens = new JwtTokens(spec, JwtKeys.read(spec), () -> NOW);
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
  private boolean counts(long revision, String claims) throws Exception {
    String content =
        encoded("{\"alg\":\"HS256\"}")
            + "."
            + encoded("{\"username\":\"alice\",\"revision\":%d%s}".formatted(revision, claims));
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(Files.readAllBytes(directory.resolve("secret")), "HmacSHA256"));
    byte[] signature = mac.doFinal(content.getBytes(StandardCharsets.US_ASCII));
    String token =
        content + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(signature);
    return tokens.resolve(token, accounts()) instanceof TokenProvider.Resolution.Valid;
  }

  private static String signed(JwtTokens signer, String user, long revision) {
    return signer.issue("secret", new Outcome.Authenticated(0, user, Bytes.EMPTY, revision, 0));
  }

  private static String encoded(String json) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void futureRevision_countsOnlyAsFarAsTheLeaderHasConfirmed() {
    tokens.remember(new Outcome.Authenticated(0, "root", Bytes.EMPTY, 20, 77));
    tokens.remember(new Outcome.Authenticated(0, "root", Bytes.EMPTY, 10, 55));

    assertThat(tokens.resolve(signed(tokens, "root", 1_000), accounts()))
        .isEqualTo(new TokenProvider.Resolution.Valid(new Identity("root", 1_000), 77));
  }

  @ParameterizedTest
  @EnumSource
  void tokenOfEveryMethod_counts_unlessItIsAltered(SignMethod method) throws Exception {
    JwtTokens own = tokens(method, method);
    long revision = accounts().revision();
    String token = signed(own, "alice", revision);
    String[] parts = token.split("\\.", -1);
    String ofRoot = signed(own, "root", revision).split("\\.", -1)[1];

    assertThat(own.resolve(token, accounts()))
        .isEqualTo(new TokenProvider.Resolution.Valid(new Identity("alice", revision), 0));
    assertThat(
            List.of(
                token + "A",
                token + "!",
                parts[0] + "." + ofRoot + "." + parts[2],
                encoded("{\"alg\":\"none\"}") + "." + parts[1] + ".",
                encoded("null") + "." + parts[1] + "." + parts[2]))
        .allMatch(altered -> own.resolve(altered, accounts()).equals(TokenProvider.BAD));
  }

  @Test
  void tokenOfAnotherMethod_isRejected_evenWithTheSameSecret() throws Exception {
    String token =
        signed(tokens(SignMethod.HS384, SignMethod.HS384), "alice", accounts().revision());

    assertThat(tokens.resolve(token, accounts())).isEqualTo(TokenProvider.BAD);
  }

  @Test
  void keysOfAnotherMethod_stopTheStart() {
    assertThatThrownBy(() -> tokens(SignMethod.RS256, SignMethod.ES256))
        .hasMessage(
            "--auth-token: the key cannot be used with sign-method=RS256: it is a key for [ES256]");
  }

  private JwtTokens tokens(SignMethod method, SignMethod ofKeys) throws Exception {
    Path signing = directory.resolve("secret");
    Path verifying = directory.resolve("public");
    if (!method.isShared()) {
      KeyPair keys = keys(ofKeys);
      Files.writeString(signing, Pem.text("PRIVATE KEY", keys.getPrivate().getEncoded()));
      Files.writeString(verifying, Pem.text("PUBLIC KEY", keys.getPublic().getEncoded()));
    }
    var spec =
        new TokenSpec.Jwt(verifying.toString(), signing.toString(), method, Duration.ofMinutes(5));
    return new JwtTokens(spec, JwtKeys.read(spec), () -> NOW);
  }

  /// RSA keys are short: they are made quickly, and etcd takes them too.
  private static KeyPair keys(SignMethod method) throws Exception {
    return switch (method) {
      case ES256 -> keys("EC", 256);
      case ES384 -> keys("EC", 384);
      case ES512 -> keys("EC", 521);
      case EdDSA -> keys("Ed25519", 255);
      default -> keys("RSA", 1_280);
    };
  }

  private static KeyPair keys(String algorithm, int bits) throws Exception {
    var generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits);
    return generator.generateKeyPair();
  }

  @Test
  void dates() throws Exception {
    long revision = accounts().revision();
    assertThat(counts(revision, "")).as("one without an end").isTrue();
    assertThat(counts(revision, ",\"exp\":1001")).isTrue();
    assertThat(counts(revision, ",\"exp\":1000")).isFalse();
    assertThat(counts(revision, ",\"exp\":\"never\"")).isFalse();
    assertThat(counts(revision, ",\"nbf\":1000")).isTrue();
    assertThat(counts(revision, ",\"nbf\":1001")).isFalse();
  }

  @Test
  void changesOfOthers_leaveIt() throws Exception {
    long revision = accounts().revision();
    apply(new AuthCommand.ChangePassword("root", "new"));
    apply(new AuthCommand.RoleAdd("other"));
    assertThat(counts(revision, "")).isTrue();
  }

  @Test
  void newPassword_endsIt() throws Exception {
    long revision = accounts().revision();
    apply(new AuthCommand.ChangePassword("alice", "new"));
    assertThat(counts(revision, "")).isFalse();
    assertThat(counts(accounts().revision(), "")).isTrue();
  }

  @Test
  void authOffAndOnAgain_endsIt() throws Exception {
    long revision = accounts().revision();
    apply(new AuthCommand.Disable());
    apply(new AuthCommand.Enable());
    assertThat(counts(revision, "")).isFalse();
    assertThat(counts(accounts().revision(), "")).isTrue();
  }
}
