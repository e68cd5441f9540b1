package io.kvorum.bench.kubernetes;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The objects in one store. They outlast a trial, so a search only adds what the next trial lacks.
/// One event loop at a time uses it.
final class ObjectPopulation {

  private static final int FILLING_CLIENTS = 32;
  private static final long FILLING_TIMEOUT_SECONDS = 60;

  private final List<RegistryObject> leases = new ArrayList<>();
  private final List<RegistryObject> nodes = new ArrayList<>();

  /// Oldest first. Those before `deletedPods` are gone.
  private final List<RegistryObject> pods = new ArrayList<>();

  private int deletedPods;
  private long events;

  int nodeCount() {
    return nodes.size();
  }

  /// Stores further nodes with their Leases and Pods, one transaction for each.
  void add(int count, Connections connections) {
    BenchWorkload work = (client, _, reply) -> addNode(connections.channel(client), reply);
    LoadResult outcome =
        new Load(connections.loop(), LoadPlan.of(FILLING_CLIENTS, count), work).run();
    if (outcome.failed() > 0) {
      throw new IllegalStateException("storing the nodes failed: " + outcome.errors());
    }
  }

  private void addNode(Channel channel, BenchWorkload.Reply reply) {
    var objects = new ArrayList<RegistryObject>();
    objects.add(append(leases, RegistryResource.LEASES));
    objects.add(append(nodes, RegistryResource.NODES));
    for (int i = 0; i < KubernetesModel.PODS_PER_NODE; i++) {
      objects.add(newPod());
    }
    var txn = TxnRequest.newBuilder();
    objects.forEach(object -> txn.addSuccess(object.put(0)));
    var timeout = CallOptions.DEFAULT.withDeadlineAfter(FILLING_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    var _ =
        FutureCall.start(channel.newCall(KVGrpc.getTxnMethod(), timeout), txn.build())
            .whenComplete((response, failure) -> {
              if (failure == null) {
                objects.forEach(object -> object.storedAt(response.getHeader().getRevision()));
                reply.succeeded(0);
              } else {
                reply.failed(FutureCall.describe(failure));
              }
            });
  }

  private static RegistryObject append(List<RegistryObject> objects, RegistryResource resource) {
    objects.add(new RegistryObject(resource, objects.size()));
    return objects.getLast();
  }

  RegistryObject lease(long node) {
    return leases.get((int) node);
  }

  RegistryObject node(long node) {
    return nodes.get((int) node);
  }

  RegistryObject newPod() {
    return append(pods, RegistryResource.PODS);
  }

  /// The Pod that has this many younger ones.
  RegistryObject youngPod(int younger) {
    return pods.get(pods.size() - 1 - younger);
  }

  /// The Pod that has this many older ones.
  RegistryObject oldPod(int older) {
    return pods.get(deletedPods + older);
  }

  RegistryObject removeOldestPod() {
    return pods.get(deletedPods++);
  }

  RegistryObject newEvent() {
    return new RegistryObject(RegistryResource.EVENTS, events++);
  }
}
