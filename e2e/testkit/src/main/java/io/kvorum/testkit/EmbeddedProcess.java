package io.kvorum.testkit;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A member in this JVM that looks like a process to [Program].
///
/// All such members share one class loader with the jars of the launcher's `node`. So they run what
/// ships, whatever versions of gRPC and Netty the test's clients bring.
final class EmbeddedProcess extends Process {
  private static final String MEMBER = "io.kvorum.node.server.EmbeddedMember";

  /// The heap by which a member sets its limits. Few tests fill a tenth of it.
  private static final long HEAP_BYTES = 512 << 20;

  private static @Nullable Class<?> loaded;

  private final Object member;
  private final CompletableFuture<?> exitCode;
  private final Log log = new Log();

  EmbeddedProcess(List<String> flags, Map<String, String> environment, int cpus)
      throws IOException {
    Thread thread = Thread.currentThread();
    ClassLoader own = thread.getContextClassLoader();
    try {
      Class<?> type = memberClass();
      // The member's threads inherit it, and libraries look for their plugins there.
      thread.setContextClassLoader(type.getClassLoader());
      member =
          type.getConstructor(List.class, Map.class, long.class, int.class)
              .newInstance(flags, environment, HEAP_BYTES, cpus);
      exitCode = (CompletableFuture<?>) type.getMethod("start", Consumer.class).invoke(member, log);
    } catch (ReflectiveOperationException e) {
      throw new IOException("cannot start a member in this JVM", e);
    } finally {
      thread.setContextClassLoader(own);
    }
    var _ = exitCode.whenComplete((_, _) -> log.end());
  }

  private static synchronized Class<?> memberClass() throws IOException, ClassNotFoundException {
    if (loaded == null) {
      Path programs = ProjectRoot.find().resolve("target/dist/current").toRealPath();
      var jars = new ArrayList<URL>();
      for (String jar :
          Files.readString(programs.resolve("node.classpath")).strip().split(":", -1)) {
        jars.add(programs.resolve(jar).toUri().toURL());
      }
      loaded = new Loader(jars.toArray(URL[]::new)).loadClass(MEMBER);
    }
    return loaded;
  }

  @Override
  public OutputStream getOutputStream() {
    return OutputStream.nullOutputStream();
  }

  @Override
  public InputStream getInputStream() {
    return InputStream.nullInputStream();
  }

  @Override
  public InputStream getErrorStream() {
    return log;
  }

  @Override
  public int waitFor() throws InterruptedException {
    try {
      return (Integer) exitCode.get();
    } catch (ExecutionException e) {
      throw new AssertionError("the member has thrown an exception", e);
    }
  }

  @Override
  public int exitValue() {
    if (!exitCode.isDone()) {
      throw new IllegalThreadStateException("the member still runs");
    }
    return (Integer) exitCode.join();
  }

  @Override
  public void destroy() {
    call("stop");
  }

  @Override
  public Process destroyForcibly() {
    call("abort");
    return this;
  }

  private void call(String method) {
    try {
      member.getClass().getMethod(method).invoke(member);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot " + method + " the member", e);
    }
  }

  /// RocksDB's native threads look for its classes on the JVM's own class path, and crash the JVM
  /// if they find none. So the test's module must have that one library.
  private static final class Loader extends URLClassLoader {
    Loader(URL[] jars) {
      super("node", jars, getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      return name.startsWith("org.rocksdb.")
          ? getSystemClassLoader().loadClass(name)
          : super.findClass(name);
    }
  }

  /// The member's lines for one reader. A pipe of the JDK would break when a writing thread ends.
  private static final class Log extends InputStream implements Consumer<byte[]> {
    /// An empty line is the end.
    private final BlockingQueue<byte[]> lines = new LinkedBlockingQueue<>();

    private InputStream line = nullInputStream();

    @Override
    public void accept(byte[] added) {
      lines.add(added);
    }

    void end() {
      lines.add(new byte[0]);
    }

    @Override
    public int read() throws IOException {
      return current().read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      return current().read(into, offset, length);
    }

    private InputStream current() throws IOException {
      try {
        if (line.available() == 0) {
          line = new ByteArrayInputStream(lines.take());
        }
        return line;
      } catch (InterruptedException _) {
        throw new InterruptedIOException();
      }
    }
  }
}
