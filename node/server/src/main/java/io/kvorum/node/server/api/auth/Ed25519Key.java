package io.kvorum.node.server.api.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.impl.BaseJWSProvider;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.Set;

/// A private key that signs tokens, or a public one that verifies them, by the JDK's Ed25519.
/// Nimbus's own classes for that need another library, Tink.
final class Ed25519Key extends BaseJWSProvider implements JWSSigner, JWSVerifier {

  private final Key key;

  Ed25519Key(Key key) {
    super(Set.of(JWSAlgorithm.EdDSA));
    this.key = key;
  }

  @Override
  public Base64URL sign(JWSHeader header, byte[] content) throws JOSEException {
    try {
      Signature signature = Signature.getInstance("Ed25519");
      signature.initSign((PrivateKey) key);
      signature.update(content);
      return Base64URL.encode(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new JOSEException(e.getMessage(), e);
    }
  }

  @Override
  public boolean verify(JWSHeader header, byte[] content, Base64URL signed) throws JOSEException {
    try {
      Signature signature = Signature.getInstance("Ed25519");
      signature.initVerify((PublicKey) key);
      signature.update(content);
      return signature.verify(signed.decode());
    } catch (GeneralSecurityException e) {
      throw new JOSEException(e.getMessage(), e);
    }
  }
}
