package io.kvorum.node.server;

import io.kvorum.node.config.StartFailure;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Lets the image's arguments begin with a program. etcd's image has no entry point, so its users
/// write `etcd --name a` or `etcdctl get key` there. Ours takes that, and the member's flags alone.
final class ImageEntryPoint {

  private ImageEntryPoint() {}

  /// Returns the member's arguments, or replaces this process with the program that they name.
  static List<String> dispatch(List<String> words) {
    if (!Boolean.getBoolean("kvorum.in-image")
        || words.isEmpty()
        || words.getFirst().startsWith("-")) {
      return words;
    }
    String first = words.getFirst();
    // The kernel passes the path of the `#!` file first, too.
    if (first.matches("(.*/)?etcd")) {
      return words.subList(1, words.size());
    }
    Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
        .map(directory -> Path.of(directory).resolve(first))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst()
        .ifPresent(program -> execute(program, words));
    return words;
  }

  @SuppressWarnings("restricted") // The launcher lets this program call native code.
  private static void execute(Path program, List<String> words) {
    String problem = "cannot execute " + program;
    try (Arena arena = Arena.ofConfined()) {
      // One more, for the null pointer at the end.
      MemorySegment pointers = arena.allocate(ValueLayout.ADDRESS, words.size() + 1L);
      for (int i = 0; i < words.size(); i++) {
        pointers.setAtIndex(ValueLayout.ADDRESS, i, arena.allocateFrom(words.get(i)));
      }
      Linker linker = Linker.nativeLinker();
      linker
          .downcallHandle(
              linker.defaultLookup().findOrThrow("execv"),
              FunctionDescriptor.ofVoid(ValueLayout.ADDRESS, ValueLayout.ADDRESS))
          .invokeExact(arena.allocateFrom(program.toString()), pointers);
    } catch (Throwable failure) {
      throw new IllegalStateException(problem, failure);
    }
    throw StartFailure.configuration(problem);
  }
}
