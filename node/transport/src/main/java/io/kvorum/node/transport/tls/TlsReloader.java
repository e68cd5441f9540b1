package io.kvorum.node.transport.tls;

import io.kvorum.node.net.tls.Revocations;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.node.transport.logging.Logs;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Supplies the last value that was read from some TLS files. A thread of its own follows their
/// changes, so renewed files need no restart, and a file system that hangs holds up no connection.
public final class TlsReloader<T> implements Supplier<T> {

  private static final Logger log = LoggerFactory.getLogger("tls");

  /// How often certificates are checked for changes. They are renewed long before they expire.
  private static final Duration CONTEXT_INTERVAL = Duration.ofSeconds(1);

  /// How often a revocation list is checked. People try a certificate right after revoking it.
  private static final Duration REVOCATIONS_INTERVAL = Duration.ofMillis(100);

  private final List<Path> files;
  private final Supplier<T> source;

  /// Whether a value may stay until the files change. Otherwise they are read again at each check.
  private final Predicate<T> isSound;

  private volatile T current;
  private List<Object> state;
  private String lastFailure = "";

  private TlsReloader(List<String> files, Supplier<T> source, Predicate<T> isSound) {
    this.files = files.stream().filter(file -> !file.isEmpty()).map(Path::of).toList();
    this.source = source;
    this.isSound = isSound;
    this.state = poll();
    this.current = source.get();
  }

  /// Follows the files of a context. While they are invalid, the previous context stays in use.
  ///
  /// @param files the configured paths; empty ones are skipped
  static Supplier<SslContext> ofContext(List<String> files, Supplier<SslContext> source) {
    var reloader = new TlsReloader<>(files, source, _ -> true);
    follow(new WeakReference<>(reloader), CONTEXT_INTERVAL);
    return reloader;
  }

  /// Returns the rule of a revocation list.
  ///
  /// @param file empty for none
  static Trust.Rule ofRevocations(String file) {
    if (file.isEmpty()) {
      return _ -> {};
    }
    var reloader =
        new TlsReloader<>(List.of(file), () -> Revocations.read(file), Revocations::isReadable);
    follow(new WeakReference<>(reloader), REVOCATIONS_INTERVAL);
    return chain -> reloader.get().check(chain);
  }

  /// Follows a file with a password. It is empty while the file cannot be read.
  ///
  /// @param file empty for none
  public static Supplier<String> ofText(String file) {
    if (file.isEmpty()) {
      return () -> "";
    }
    var reloader = new TlsReloader<>(List.of(file), () -> text(file), text -> !text.isEmpty());
    follow(new WeakReference<>(reloader), CONTEXT_INTERVAL);
    return reloader;
  }

  private static String text(String file) {
    try {
      return Files.readString(Path.of(file)).strip();
    } catch (IOException _) {
      return "";
    }
  }

  @Override
  public T get() {
    return current;
  }

  /// Starts the thread that polls the files. It ends when the reloader is garbage collected.
  private static void follow(WeakReference<TlsReloader<?>> reference, Duration interval) {
    // The members of a warm-up end before their certificates do, and their files are then deleted.
    if (Logs.isMuted()) {
      return;
    }
    Thread.ofPlatform()
        .daemon()
        .name("tls-files")
        .start(() -> {
          while (!reference.refersTo(null)) {
            LockSupport.parkNanos(interval.toNanos());
            Optional.ofNullable(reference.get()).ifPresent(TlsReloader::maybeReload);
          }
        });
  }

  private void maybeReload() {
    List<Object> seen = poll();
    if (seen.equals(state) && isSound.test(current)) {
      return;
    }
    try {
      current = source.get();
      state = seen;
      lastFailure = "";
      if (isSound.test(current)) {
        log.atInfo().addKeyValue("files", files).log("reloaded the TLS files");
      }
    } catch (RuntimeException e) {
      String failure = String.valueOf(e.getMessage());
      if (!failure.equals(lastFailure)) {
        log.atWarn()
            .addKeyValue("reason", failure)
            .log("the new TLS files cannot be used; keeping the previous ones");
      }
      lastFailure = failure;
    }
  }

  /// Returns a fingerprint of the files, to detect changes. A missing file has one too.
  private List<Object> poll() {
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
