package io.kvorum.images;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.openpgp.PGPException;
import org.bouncycastle.openpgp.PGPPublicKey;
import org.bouncycastle.openpgp.PGPPublicKeyRingCollection;
import org.bouncycastle.openpgp.PGPSignature;
import org.bouncycastle.openpgp.PGPSignatureList;
import org.bouncycastle.openpgp.PGPUtil;
import org.bouncycastle.openpgp.bc.BcPGPObjectFactory;
import org.bouncycastle.openpgp.bc.BcPGPPublicKeyRingCollection;
import org.bouncycastle.openpgp.operator.bc.BcPGPContentVerifierBuilderProvider;

/// The OpenPGP keys that may sign a Debian archive.
record DebianKeys(PGPPublicKeyRingCollection keys) {

  private static final Pattern SIGNED_TEXT =
      Pattern.compile(
          "-----BEGIN PGP SIGNED MESSAGE-----\n.*?\n\n(.*?)\n(-----BEGIN PGP SIGNATURE-----\n.*)",
          Pattern.DOTALL);

  /// Debian's keys for its archive and its security archive, which are kept in this repository.
  static DebianKeys pinned() throws IOException {
    try (InputStream in =
        Objects.requireNonNull(DebianKeys.class.getResourceAsStream("debian-keys.asc"))) {
      return new DebianKeys(new BcPGPPublicKeyRingCollection(PGPUtil.getDecoderStream(in)));
    } catch (PGPException e) {
      throw new IllegalStateException("debian-keys.asc is damaged", e);
    }
  }

  /// The text that one of these keys has signed in an `InRelease` file, and nothing around it.
  Optional<String> signedText(String file) {
    Matcher parts = SIGNED_TEXT.matcher(file);
    if (!parts.matches()) {
      return Optional.empty();
    }
    // OpenPGP does not sign the blanks at the end of a line.
    String text = parts.group(1).replaceAll("[ \t]+\n", "\n");
    try {
      return isSigned(text, parts.group(2)) ? Optional.of(text) : Optional.empty();
    } catch (IOException | PGPException _) {
      return Optional.empty();
    }
  }

  private boolean isSigned(String text, String armored) throws IOException, PGPException {
    InputStream in = PGPUtil.getDecoderStream(new ByteArrayInputStream(armored.getBytes(UTF_8)));
    if (new BcPGPObjectFactory(in).nextObject() instanceof PGPSignatureList signatures) {
      // Debian also signs with the keys of other releases.
      for (PGPSignature signature : signatures) {
        PGPPublicKey key = keys.getPublicKey(signature.getKeyID());
        if (key != null && signature.getSignatureType() == PGPSignature.CANONICAL_TEXT_DOCUMENT) {
          signature.init(new BcPGPContentVerifierBuilderProvider(), key);
          signature.update(text.getBytes(UTF_8));
          return signature.verify();
        }
      }
    }
    return false;
  }
}
