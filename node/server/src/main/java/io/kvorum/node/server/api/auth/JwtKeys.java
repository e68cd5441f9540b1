package io.kvorum.node.server.api.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import com.nimbusds.jose.util.Base64URL;
import io.kvorum.node.config.SignMethod;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.TokenSpec;
import io.kvorum.node.net.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.text.ParseException;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Signs and verifies with the keys of JSON web tokens.
final class JwtKeys {

  /// HMAC fills a shorter secret with zeros to its block size, which is at least this.
  private static final int HMAC_BLOCK_BYTES = 64;

  private final JWSAlgorithm algorithm;
  private final @Nullable JWSSigner signer;
  private final JWSVerifier verifier;

  private JwtKeys(SignMethod method, @Nullable JWSSigner signer, JWSVerifier verifier) {
    this.algorithm = JWSAlgorithm.parse(method.name());
    this.signer = signer;
    this.verifier = verifier;
  }

  /// Reads the files and checks that the keys fit the method and each other.
  static JwtKeys read(TokenSpec.Jwt spec) {
    try {
      JwtKeys keys = spec.method().isShared() ? shared(spec) : pair(spec);
      keys.requireFit();
      return keys;
    } catch (JOSEException | ParseException | IllegalArgumentException e) {
      throw StartFailure.configuration(
          "--auth-token: the key cannot be used with sign-method=%s: %s"
              .formatted(spec.method(), e.getMessage()));
    }
  }

  /// Nimbus rejects the short secrets that etcd takes. Filling them changes no signature.
  private static JwtKeys shared(TokenSpec.Jwt spec) throws JOSEException {
    byte[] secret = secret(spec.privateKeyFile());
    byte[] filled = Arrays.copyOf(secret, Math.max(secret.length, HMAC_BLOCK_BYTES));
    return new JwtKeys(spec.method(), new MACSigner(filled), new MACVerifier(filled));
  }

  private static JwtKeys pair(TokenSpec.Jwt spec) throws JOSEException {
    String file = spec.privateKeyFile();
    JWSSigner signer = file.isEmpty() ? null : signer(pem("priv-key", file).key());
    PublicKey verifying =
        spec.publicKeyFile().isEmpty()
            ? pem("priv-key", file).publicKeyOfPrivate()
            : pem("pub-key", spec.publicKeyFile()).publicKey();
    return new JwtKeys(spec.method(), signer, verifier(verifying));
  }

  private static PemFile pem(String option, String file) {
    return PemFile.read("--auth-token " + option, file, StartFailure::configuration);
  }

  private static JWSSigner signer(PrivateKey key) throws JOSEException {
    return switch (key) {
      case ECPrivateKey ec -> new ECDSASigner(ec);
      case RSAPrivateKey rsa -> new RSASSASigner(rsa, Set.of(AllowWeakRSAKey.getInstance()));
      default -> new Ed25519Key(key);
    };
  }

  private static JWSVerifier verifier(PublicKey key) throws JOSEException {
    return switch (key) {
      case ECPublicKey ec -> new ECDSAVerifier(ec);
      case RSAPublicKey rsa -> new RSASSAVerifier(rsa);
      default -> new Ed25519Key(key);
    };
  }

  private static byte[] secret(String file) {
    try {
      byte[] secret = Files.readAllBytes(Path.of(file));
      if (secret.length > 0) {
        return secret;
      }
    } catch (IOException e) {
      throw StartFailure.configuration(
          "--auth-token priv-key=" + file + ": cannot be read: " + e.getMessage());
    }
    throw StartFailure.configuration("--auth-token priv-key=" + file + ": is empty");
  }

  private void requireFit() throws JOSEException, ParseException {
    if (!verifier.supportedJWSAlgorithms().contains(algorithm)) {
      throw new JOSEException("it is a key for " + verifier.supportedJWSAlgorithms());
    }
    if (canSign() && !isGenuine(JWSObject.parse(sign(new Payload("probe"))))) {
      throw StartFailure.configuration("--auth-token: pub-key and priv-key do not match");
    }
  }

  boolean canSign() {
    return signer != null;
  }

  /// Returns the token with these claims.
  String sign(Payload claims) throws JOSEException {
    var header = new JWSHeader.Builder(algorithm).type(JOSEObjectType.JWT).build();
    var token = new JWSObject(header, claims);
    token.sign(Objects.requireNonNull(signer));
    return token.serialize();
  }

  /// Whether the token is signed with the configured algorithm and key. Nimbus skips stray
  /// characters in a signature, and etcd rejects them.
  boolean isGenuine(JWSObject token) throws JOSEException {
    Base64URL signature = token.getSignature();
    return algorithm.equals(token.getHeader().getAlgorithm())
        && Base64URL.encode(signature.decode()).equals(signature)
        && token.verify(verifier);
  }
}
