package io.kvorum.node.transport.tls;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.text.PasswordText;
import io.kvorum.node.net.tls.Revocations;
import io.kvorum.node.transport.logging.Logs;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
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

  /// After this many checks without a change, whoever wrote the files is taken to have finished.
  private static final int SETTLING_CHECKS = 2;

  private final List<Path> files;
  private final Supplier<T> source;

  /// Whether a value may stay until the files change. Otherwise they are read again at each check.
  private final Predicate<T> isSound;

  private volatile T current;

  /// The current value once its files have settled, and null until then.
  private volatile @Nullable T settled;

  private int unchangedChecks;
  private List<Object> state;
  private String lastFailure = "";

  private TlsReloader(List<String> files, Supplier<T> source, Predicate<T> isSound) {
    this.files = files.stream().filter(file -> !file.isEmpty()).map(Path::of).toList();
    this.source = source;
    this.isSound = isSound;
    this.state = poll();
    this.current = source.get();
    this.settled = current;
  }

  /// Follows the files of a context. While they are invalid, the previous context stays in use.
  ///
  /// @param files the configured paths; empty ones are skipped
  static <T> TlsReloader<T> ofContext(List<String> files, Supplier<T> source) {
    var reloader = new TlsReloader<>(files, source, _ -> true);
    follow(reloader, CONTEXT_INTERVAL, TlsReloader::maybeReload);
    return reloader;
  }

  /// Follows a revocation list.
  ///
  /// @param file empty for none
  static Supplier<Optional<Revocations>> ofRevocations(String file) {
    if (file.isEmpty()) {
      return Optional::empty;
    }
    var reloader =
        new TlsReloader<>(List.of(file), () -> Revocations.read(file), Revocations::isReadable);
    follow(reloader, REVOCATIONS_INTERVAL, TlsReloader::maybeReload);
    return () -> Optional.of(reloader.get());
  }

  /// Follows a file with a password. It is empty while the file cannot be read.
  ///
  /// @param file empty for none
  public static Supplier<String> ofText(String file) {
    if (file.isEmpty()) {
      return () -> "";
    }
    var reloader = new TlsReloader<>(List.of(file), () -> text(file), text -> !text.isEmpty());
    follow(reloader, CONTEXT_INTERVAL, TlsReloader::maybeReload);
    return reloader;
  }

  private static String text(String file) {
    try {
      // The password is also a token, and a header cannot have blanks at its ends.
      return PasswordText.of(Files.readAllBytes(Path.of(file))).strip();
    } catch (IOException _) {
      return "";
    } catch (IllegalArgumentException e) {
      throw StartFailure.configuration(file + ": " + e.getMessage());
    }
  }

  @Override
  public T get() {
    return current;
  }

  /// Returns the value, unless its files have just changed or cannot be used. A bundle of CAs that
  /// is written in parts is valid after each part.
  Optional<T> settled() {
    return Optional.ofNullable(settled);
  }

  /// Starts a thread that repeats a step. It ends when its subject is garbage collected.
  static <S> void follow(S subject, Duration interval, Consumer<S> step) {
    // The members of a warm-up end before their certificates do, and their files are then deleted.
    if (Logs.isMuted()) {
      return;
    }
    var reference = new WeakReference<>(subject);
    Thread.ofPlatform()
        .daemon()
        .name("tls-files")
        .start(() -> {
          while (!reference.refersTo(null)) {
            LockSupport.parkNanos(interval.toNanos());
            Optional.ofNullable(reference.get()).ifPresent(step);
          }
        });
  }

  private void maybeReload() {
    List<Object> seen = poll();
    if (seen.equals(state) && isSound.test(current)) {
      unchangedChecks = Math.min(unchangedChecks + 1, SETTLING_CHECKS);
      if (unchangedChecks == SETTLING_CHECKS) {
        settled = current;
      }
      return;
    }
    settled = null;
    unchangedChecks = 0;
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
