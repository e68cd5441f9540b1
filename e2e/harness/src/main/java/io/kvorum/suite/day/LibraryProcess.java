package io.kvorum.suite.day;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.kvorum.testkit.Program;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// A library of another language, in a process that holds many clients.
///
/// Each line has words with tabs between them, and begins with a client's number. An input line
/// goes on with a method's name and its arguments. An output line goes on with a kind and a text:
/// `ok` or `error` answers a call, and `event`, `ended` or `lost` is a notice.
final class LibraryProcess implements ClientLibrary, Closeable {
  /// Ends a call that ignores its timeout.
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final String name;
  private final boolean takesList;
  private final Program program;
  private final AtomicInteger serial = new AtomicInteger();
  private final Map<String, Remote> clients = new ConcurrentHashMap<>();

  LibraryProcess(String name, boolean takesList, String... command) throws IOException {
    this.takesList = takesList;
    this.name = name;
    Pipe output = Pipe.open();
    program =
        Program.command(command).copyingOutputTo(Channels.newOutputStream(output.sink())).start();
    Thread.startVirtualThread(() -> read(output.source()));
  }

  private void read(Pipe.SourceChannel output) {
    try (var reader = new BufferedReader(Channels.newReader(output, UTF_8))) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        String[] words = line.split("\t", 3);
        Remote client = clients.get(words[0]);
        if (client != null) {
          client.receive(words[1], words[2]);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the output of " + name, e);
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean takesList() {
    return takesList;
  }

  @Override
  public Connection connect(Access access, Duration timeout, Consumer<Notice> notices)
      throws IOException {
    var client = new Remote(notices);
    clients.put(client.id, client);
    Access.Tls tls = access.tls();
    try {
      client.call(
          "connect",
          String.join(",", access.endpoints()),
          tls.ca(),
          tls.certificate(),
          tls.key(),
          access.user(),
          access.password(),
          Long.toString(timeout.toSeconds()));
      return client;
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }

  @Override
  public void close() {
    program.close();
  }

  private final class Remote implements Connection {
    private final String id = Integer.toString(serial.incrementAndGet());
    private final Consumer<Notice> notices;
    private volatile CompletableFuture<String> answer = new CompletableFuture<>();

    Remote(Consumer<Notice> notices) {
      this.notices = notices;
    }

    @Override
    public long put(String key, String value) throws IOException {
      return Long.parseLong(call("put", key, value));
    }

    @Override
    public long list(String prefix) throws IOException {
      return Long.parseLong(call("list", prefix));
    }

    @Override
    public void lock(String name, Duration ttl) throws IOException {
      call("lock", name, Long.toString(ttl.toSeconds()));
    }

    @Override
    public void renew() throws IOException {
      call("renew");
    }

    @Override
    public void watch(String key, long revision) throws IOException {
      call("watch", key, Long.toString(revision));
    }

    @Override
    public void close() {
      clients.remove(id);
      send("close");
    }

    private String call(String... words) throws IOException {
      answer = new CompletableFuture<>();
      send(words);
      try {
        return Uninterruptibles.getUninterruptibly(answer, BOUND.toSeconds(), TimeUnit.SECONDS);
      } catch (ExecutionException e) {
        throw new IOException(words[0] + ": " + Throwables.getRootCause(e).getMessage(), e);
      } catch (TimeoutException e) {
        throw new AssertionError(
            name + " does not answer " + words[0] + "\n" + program.errors(), e);
      }
    }

    private void send(String... words) {
      program.write((id + "\t" + String.join("\t", words) + "\n").getBytes(UTF_8));
    }

    private void receive(String kind, String text) {
      switch (kind) {
        case "ok" -> answer.complete(text);
        case "error" -> answer.completeExceptionally(new IOException(text));
        case "event" -> notices.accept(new Notice.Event(Long.parseLong(text)));
        case "ended" -> notices.accept(new Notice.WatchEnded(text));
        case "lost" -> notices.accept(new Notice.SessionLost(text));
        default -> throw new IllegalStateException(name + " has printed " + kind);
      }
    }
  }
}
