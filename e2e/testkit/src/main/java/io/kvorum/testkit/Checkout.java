package io.kvorum.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// This checkout, for tests that treat it like the last release.
public final class Checkout {

  private static final Pattern VERSION = Pattern.compile("\n  <version>(.+)</version>");

  private Checkout() {}

  /// The version in development, with the programs that were built for this test.
  public static Releases.Release today() throws IOException {
    Matcher version = VERSION.matcher(Files.readString(ProjectRoot.find().resolve("pom.xml")));
    if (!version.find()) {
      throw new IllegalStateException("pom.xml has no version");
    }
    return new Releases.Release(version.group(1), ProjectRoot.find());
  }
}
