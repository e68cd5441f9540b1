package io.kvorum.node.backup.destination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// What every destination must do.
interface DestinationContract {

  /// Returns the destination of the running test, which starts empty.
  Destination destination();

  @Test
  default void randomCalls_behaveAsAMapWhoseEntriesAreNeverReplaced() throws IOException {
    var names = List.of("a", "a.json", "ab/c", "ab/d/e", "ab-c", "x y+z/ü&<%41>=?#.db");
    var prefixes = List.of("", "a", "ab/", "ab/d", "x y+z/", "none/");
    var model = new TreeMap<String, byte[]>();
    var random = new Random(1);
    for (int step = 0; step < 80; step++) {
      String name = names.get(random.nextInt(names.size()));
      switch (random.nextInt(5)) {
        case 0, 1 -> {
          byte[] content = bytes(random.nextInt(3) * 20_000, random.nextInt(2));
          model.putIfAbsent(name, content);
          assertThat(create(name, content)).isEqualTo(Arrays.equals(model.get(name), content));
        }
        case 2 -> {
          model.remove(name);
          assertThat(destination().delete(name)).isTrue();
        }
        case 3 -> {
          String prefix = prefixes.get(random.nextInt(prefixes.size()));
          assertThat(destination().list(prefix).stream().map(it -> it.name() + " " + it.size()))
              .containsExactlyElementsOf(
                  model.entrySet().stream()
                      .filter(it -> it.getKey().startsWith(prefix))
                      .map(it -> it.getKey() + " " + it.getValue().length)
                      .toList());
        }
        default -> {
          if (model.containsKey(name)) {
            assertThat(read(name)).isEqualTo(model.get(name));
          } else {
            assertThat(failure(() -> destination().read(name)).kind()).isEqualTo(Kind.MISSING);
          }
        }
      }
    }
  }

  @Test
  default void objectOfSeveralParts_arrivesWhole() throws IOException {
    byte[] content = bytes(S3Upload.partBytes(1) + 1, 1);

    assertThat(create("large", content)).isTrue();

    assertThat(Arrays.mismatch(read("large"), content)).isEqualTo(-1);
  }

  @Test
  default void objectOfSeveralParts_replacesNothing() throws IOException {
    assertThat(create("taken", "first".getBytes(UTF_8))).isTrue();

    assertThat(create("taken", new byte[S3Upload.partBytes(1)])).isFalse();

    assertThat(read("taken")).asString(UTF_8).isEqualTo("first");
  }

  @Test
  default void partsOfTwoWriters_doNotMix() throws IOException {
    byte[] winner = bytes(S3Upload.partBytes(1), 1);
    var firstHasSent = new CompletableFuture<Boolean>();
    var secondHasSent = new CompletableFuture<Boolean>();
    InputStream waiting =
        followedBy(
            winner,
            () -> {
              firstHasSent.complete(true);
              secondHasSent.join();
            });
    CompletableFuture<Boolean> first =
        CompletableFuture.supplyAsync(
            () -> destination().create("raced", waiting), Thread::startVirtualThread);
    CompletableFuture.anyOf(firstHasSent, first).join();

    InputStream overtaken =
        followedBy(
            bytes(winner.length, 2),
            () -> {
              secondHasSent.complete(true);
              first.join();
            });
    assertThat(destination().create("raced", overtaken)).isFalse();

    assertThat(first).isCompletedWithValue(true);
    assertThat(Arrays.mismatch(read("raced"), winner)).isEqualTo(-1);
  }

  @Test
  default void contentThatFails_leavesNoObject() {
    for (int length : List.of(10, S3Upload.partBytes(1) + 10)) {
      var lost = new IOException("the member went away");
      InputStream content = failingAfter(length, lost);

      assertThatThrownBy(() -> destination().create("partial", content))
          .isInstanceOf(UncheckedIOException.class)
          .hasCause(lost);

      assertThat(destination().list("")).isEmpty();
    }
  }

  @Test
  default void directories_areThoseAtTheTop() {
    assertThat(destination().directories()).isEmpty();
    for (String name : List.of("a/b/c", "a/d", "a-2/e", "file")) {
      assertThat(destination().create(name, new ByteArrayInputStream(new byte[1]))).isTrue();
    }
    assertThat(destination().directories()).containsExactlyInAnyOrder("a", "a-2");
  }

  @Test
  default void nameThatLeadsOutside_isRejected() {
    for (String name : List.of("../other", "a/../../other", "/etc/passwd", "a//b", "")) {
      assertThatThrownBy(() -> destination().delete(name))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("is no name of an object");
    }
  }

  private boolean create(String name, byte[] content) {
    return destination().create(name, new ByteArrayInputStream(content));
  }

  private byte[] read(String name) throws IOException {
    try (InputStream in = destination().read(name)) {
      return in.readAllBytes();
    }
  }

  static byte[] bytes(int length, long seed) {
    var bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  /// A stream that runs `atEnd` before it ends.
  private static InputStream followedBy(byte[] content, Runnable atEnd) {
    return new SequenceInputStream(
        new ByteArrayInputStream(content),
        new ByteArrayInputStream(new byte[0]) {
          @Override
          public synchronized int read(byte[] bytes, int offset, int count) {
            atEnd.run();
            return -1;
          }

          @Override
          public synchronized long transferTo(OutputStream out) {
            atEnd.run();
            return 0;
          }
        });
  }

  static InputStream failingAfter(int length, IOException failure) {
    return new SequenceInputStream(
        new ByteArrayInputStream(new byte[length]),
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw failure;
          }

          @Override
          public int read(byte[] bytes, int offset, int count) throws IOException {
            throw failure;
          }
        });
  }

  static DestinationException failure(Runnable call) {
    try {
      call.run();
    } catch (DestinationException e) {
      return e;
    }
    throw new AssertionError("the call did not fail");
  }
}
