package io.kvorum.localkube.cluster;

import java.io.IOException;

/// A part of the start-up that needs the control plane.
@FunctionalInterface
public interface Work {
  void run() throws IOException, InterruptedException;
}
