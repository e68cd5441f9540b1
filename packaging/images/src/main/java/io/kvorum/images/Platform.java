package io.kvorum.images;

import java.util.List;
import java.util.Locale;

/// A CPU architecture that images are built for.
enum Platform {
  AMD64("amd64", "x86_64-linux-gnu", "lib64/ld-linux-x86-64.so.2", "linux64", "x86_64"),
  ARM64("aarch64", "aarch64-linux-gnu", "lib/ld-linux-aarch64.so.1", "linux-aarch64", "aarch_64");

  private final String javaName;
  private final String triplet;
  private final String loader;
  private final String rocksName;
  private final String mavenName;

  Platform(String javaName, String triplet, String loader, String rocksName, String mavenName) {
    this.javaName = javaName;
    this.triplet = triplet;
    this.loader = loader;
    this.rocksName = rocksName;
    this.mavenName = mavenName;
  }

  boolean isThisMachine() {
    return javaName.equals(System.getProperty("os.arch"));
  }

  /// Debian's directory of shared libraries.
  String libraries() {
    return "usr/lib/" + triplet;
  }

  /// Where programs expect the dynamic loader.
  String loader() {
    return loader;
  }

  /// The name of a jar, or of its counterpart if it is made for another platform.
  String variantOf(String jar) {
    return jar.replaceFirst("-linux-\\w+\\.jar$", "-linux-" + mavenName + ".jar");
  }

  /// The member's native libraries, as entries of its jars.
  List<String> nativeLibraries() {
    return List.of(
        "librocksdbjni-" + rocksName + ".so",
        "META-INF/native/libnetty_transport_native_epoll_" + mavenName + ".so",
        "com/amazon/corretto/crypto/provider/libamazonCorrettoCryptoProvider.so");
  }

  /// Its name in OCI and in Debian.
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
