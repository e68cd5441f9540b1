package io.kvorum.node.transport.tls;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import java.security.Security;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/// Native cryptography (AWS-LC) for TLS: signatures, key agreement, hashes and AES-GCM.
///
/// The JDK's implementation is slow until the JIT compiler has optimized it. The TLS protocol
/// itself stays the JDK's, so the same peers are accepted with or without this.
final class NativeCrypto {

  private static boolean tried;

  private NativeCrypto() {}

  /// Makes it the JVM's preferred provider, if it can be loaded.
  static synchronized void prefer() {
    if (tried) {
      return;
    }
    tried = true;
    var library = AmazonCorrettoCryptoProvider.INSTANCE;
    Throwable missing = library.getLoadingError();
    if (missing == null) {
      // Its self-tests run in this pool. Using it earlier would run them a second time.
      boolean _ = ForkJoinPool.commonPool().awaitQuiescence(1, TimeUnit.SECONDS);
      Security.insertProviderAt(library, 1);
    } else {
      LoggerFactory.getLogger("tls")
          .info("TLS uses the JDK's slower cryptography: {}", missing.toString());
    }
  }
}
