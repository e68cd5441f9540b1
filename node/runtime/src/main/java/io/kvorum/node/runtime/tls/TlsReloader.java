package io.kvorum.node.runtime.tls;

import io.kvorum.node.runtime.config.StartFailure;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A TLS context that reloads its files, so the next connection uses a renewed certificate without
/// a restart. While the files are invalid, the previous context stays in use.
final class TlsReloader implements Supplier<SslContext> {

  private static final Logger log = LoggerFactory.getLogger("tls");

  /// The minimum interval between file checks, so that a flood of connections causes no file I/O.
  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final List<Path> files;
  private final Supplier<SslContext> source;
  private SslContext context;
  private List<Object> state;
  private long lastCheckNanos;

  /// @param files the configured paths; empty ones are skipped
  TlsReloader(List<String> files, Supplier<SslContext> source) {
    this.files = files.stream().filter(file -> !file.isEmpty()).map(Path::of).toList();
    this.source = source;
    this.state = look();
    this.context = source.get();
    this.lastCheckNanos = System.nanoTime();
  }

  @Override
  public synchronized SslContext get() {
    long now = System.nanoTime();
    if (now - lastCheckNanos >= LOOK_NANOS) {
      lastCheckNanos = now;
      List<Object> seen = look();
      if (!seen.equals(state)) {
        renew(seen);
      }
    }
    return context;
  }

  private void renew(List<Object> seen) {
    try {
      context = source.get();
      state = seen;
      log.atInfo().addKeyValue("files", files).log("reloaded the TLS files");
    } catch (StartFailure e) {
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("the new TLS files cannot be used; keeping the previous ones");
    }
  }

  /// Returns a fingerprint of the files, to detect changes. A missing file has one too.
  private List<Object> look() {
    var seen = new ArrayList<Object>();
    for (Path file : files) {
      try {
        seen.add(Files.getLastModifiedTime(file));
        seen.add(Files.size(file));
        seen.add(file.toRealPath());
      } catch (IOException e) {
        seen.add(e.toString());
      }
    }
    return seen;
  }
}
