package io.kvorum.node.runtime.tls;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import java.security.Security;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/// The arithmetic of TLS in native code (AWS-LC): signatures, key Raft, hashes and AES-GCM.
///
/// The JDK's own is Java code, and slow until the optimising compiler has seen it. The protocol
/// stays the JDK's, so the same peers are accepted with and without this.
final class NativeCrypto {

  private static boolean tried;

  private NativeCrypto() {}

  /// Makes it the JVM's first choice, where it can be loaded.
  static synchronized void prefer() {
    if (tried) {
      return;
    }
    tried = true;
    var library = AmazonCorrettoCryptoProvider.INSTANCE;
    Throwable missing = library.getLoadingError();
    if (missing == null) {
      // It tests itself in that pool; whoever uses it before would run the same tests again.
      boolean _ = ForkJoinPool.commonPool().awaitQuiescence(1, TimeUnit.SECONDS);
      Security.insertProviderAt(library, 1);
    } else {
      LoggerFactory.getLogger("tls")
          .info("TLS uses the JDK's slower cryptography: {}", missing.toString());
    }
  }
}
