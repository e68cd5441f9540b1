package io.kvorum.testkit;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// A TCP relay whose two directions can be slow, far or broken.
public final class LinkProxy implements AutoCloseable {

  /// One connection: its socket to the caller, and its socket to the target.
  public record Flow(Socket near, Socket far) {}

  private static final int CHUNK_BYTES = 16 << 10;
  private static final int CONNECT_MILLIS = 2_000;

  private final ServerSocket listener = new ServerSocket();
  private final Supplier<InetSocketAddress> target;
  private final Thread acceptor;
  private final LinkCondition there;
  private final LinkCondition back;
  private final Supplier<OutputStream> copies;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final Set<Flow> flows = ConcurrentHashMap.newKeySet();
  private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
  private volatile boolean rejecting;
  private volatile boolean swallowing;

  public LinkProxy(
      InetSocketAddress address,
      Supplier<InetSocketAddress> target,
      LinkCondition there,
      LinkCondition back)
      throws IOException {
    this(address, target, there, back, OutputStream::nullOutputStream);
  }

  /// A relay that also writes what each caller sends to a new stream of `copies`.
  public LinkProxy(
      InetSocketAddress address,
      Supplier<InetSocketAddress> target,
      LinkCondition there,
      LinkCondition back,
      Supplier<OutputStream> copies)
      throws IOException {
    this.copies = copies;
    this.target = target;
    this.there = there;
    this.back = back;
    listener.setReuseAddress(true);
    listener.bind(address, /* backlog= */ 1_024);
    acceptor = Thread.ofVirtual().start(this::accept);
  }

  /// A relay on a free port of the target's host. It loses nothing.
  ///
  /// @param bytesPerSecond of each direction, for all connections together; 0 for no limit
  public static LinkProxy to(String host, int port, Duration roundTrip, long bytesPerSecond) {
    try {
      return new LinkProxy(
          new InetSocketAddress(host, 0),
          () -> new InetSocketAddress(host, port),
          new LinkCondition(roundTrip, bytesPerSecond),
          new LinkCondition(roundTrip, bytesPerSecond));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on " + host, e);
    }
  }

  public int port() {
    return listener.getLocalPort();
  }

  /// Breaks all connections, and those to come at once.
  public void reject() {
    rejecting = true;
    reset();
  }

  /// Breaks all connections; new connections get no data.
  public void swallow() {
    swallowing = true;
    reset();
  }

  /// Breaks all connections; new ones are let through unless they are rejected.
  public void reset() {
    open.forEach(LinkProxy::abort);
  }

  public void admit() {
    rejecting = false;
  }

  public Set<Flow> flows() {
    return Set.copyOf(flows);
  }

  /// From now on the flow's bytes vanish, and neither end is told.
  public void forget(Flow flow) {
    forgotten.add(flow.near());
    forgotten.add(flow.far());
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket near = listener.accept();
        Thread.ofVirtual().start(() -> join(near));
      } catch (IOException closed) {
        return;
      }
    }
  }

  private void join(Socket near) {
    if (rejecting) {
      abort(near);
      return;
    }
    if (swallowing) {
      open.add(near);
      return;
    }
    var far = new Socket();
    try (near;
        far) {
      far.connect(target.get(), CONNECT_MILLIS);
      near.setTcpNoDelay(true);
      far.setTcpNoDelay(true);
      open.add(near);
      open.add(far);
      flows.add(new Flow(near, far));
      Thread answers =
          Thread.ofVirtual().start(() -> pump(far, near, back, OutputStream.nullOutputStream()));
      pump(near, far, there, copies.get());
      answers.join();
    } catch (IOException nobodyListens) {
      abort(near);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      open.remove(near);
      open.remove(far);
      flows.remove(new Flow(near, far));
    }
  }

  /// Ends both sockets when one of them ends.
  private void pump(Socket from, Socket to, LinkCondition way, OutputStream copy) {
    var chunk = new byte[CHUNK_BYTES];
    try (from;
        to) {
      if (way.hasCapacity()) {
        // The megabytes that loopback buffers would hide the link's speed from the sender.
        from.setReceiveBufferSize(16 * CHUNK_BYTES);
      }
      CompletableFuture<?> underWay = CompletableFuture.completedFuture(true);
      for (int n = from.getInputStream().read(chunk);
          n >= 0;
          n = from.getInputStream().read(chunk)) {
        if (forgotten.contains(from)) {
          continue;
        }
        copy.write(chunk, 0, n);
        way.pass(n);
        Duration transit = way.nextTransit(n);
        if (transit.isZero() && underWay.isDone()) {
          to.getOutputStream().write(chunk, 0, n);
        } else {
          underWay = deliver(Arrays.copyOf(chunk, n), to, transit, underWay);
        }
      }
      underWay.join();
    } catch (IOException broken) {
      abort(from);
      abort(to);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static CompletableFuture<?> deliver(
      byte[] bytes, Socket to, Duration transit, CompletableFuture<?> earlier) {
    return CompletableFuture.runAsync(
        () -> {
          Pacing.pause(transit);
          earlier.join();
          try {
            to.getOutputStream().write(bytes);
          } catch (IOException broken) {
            abort(to);
          }
        },
        Thread::startVirtualThread);
  }

  /// Closes it as a machine does that knows nothing of the connection.
  private static void abort(Socket socket) {
    try {
      socket.setSoLinger(true, 0);
      socket.close();
    } catch (IOException closed) {
      // It had ended already, which is what is wanted.
      return;
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
      // The address is free only once that thread has left its call.
      acceptor.join();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close " + listener, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      reset();
    }
  }
}
