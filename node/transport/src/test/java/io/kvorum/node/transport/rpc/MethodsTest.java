package io.kvorum.node.transport.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.MethodDescriptor;
import io.grpc.health.v1.HealthProto;
import io.kvorum.node.proto.archive.ArchiveProto;
import io.kvorum.node.proto.election.ElectionProto;
import io.kvorum.node.proto.etcd.EtcdProto;
import io.kvorum.node.proto.lock.LockProto;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.standby.StandbyProto;
import io.kvorum.node.proto.tenancy.TenancyProto;
import io.kvorum.node.transport.rpc.Methods.Callers;
import io.kvorum.node.transport.rpc.Methods.Method;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The table of methods against the protobuf descriptors.
final class MethodsTest {

  @Test
  void peerMethods_haveOneRequest_unlessTheyStream() {
    for (var method : PeerGrpc.getServiceDescriptor().getMethods()) {
      assertThat(Methods.hasOneRequest(method.getFullMethodName()))
          .isEqualTo(method.getType().clientSendsOneMessage());
    }
  }

  @Test
  void table_listsExactlyTheMethodsOfTheProtocol() {
    assertThat(Methods.all())
        .map(Method::name)
        .containsExactlyInAnyOrderElementsOf(declared(_ -> true));
  }

  /// Every other method is accounted for in one place.
  @Test
  void onlyStreams_andReadsFromAView_accountForThemselves() {
    List<String> streams = declared(MethodDescriptor::isServerStreaming);

    assertThat(Methods.all())
        .filteredOn(method -> method.accounting() == Methods.Accounting.HANDLER)
        .map(Method::name)
        .containsAll(streams)
        .filteredOn(name -> !streams.contains(name))
        .map(name -> name.substring(name.indexOf('/') + 1))
        .containsExactlyInAnyOrder(
            "Range", "Put", "DeleteRange", "Txn", "LeaseTimeToLive", "LeaseLeases", "Leader");
  }

  private static List<String> declared(Predicate<MethodDescriptor> wanted) {
    return Stream.of(
            EtcdProto.getDescriptor(),
            LockProto.getDescriptor(),
            ElectionProto.getDescriptor(),
            ArchiveProto.getDescriptor(),
            StandbyProto.getDescriptor(),
            TenancyProto.getDescriptor(),
            HealthProto.getDescriptor())
        .flatMap(file -> file.getServices().stream())
        .flatMap(service -> service.getMethods().stream())
        .filter(wanted)
        .map(method -> method.getService().getFullName() + "/" + method.getName())
        .toList();
  }

  @Test
  void everyEtcdMethod_butRangeStream_hasJsonPathsOfItsOwn() {
    assertThat(Methods.all())
        .filteredOn(method -> method.jsonPaths().isEmpty())
        .map(Method::name)
        .filteredOn(Methods::isRejectedOnPeerPort)
        .filteredOn(name -> !name.startsWith("kvorum."))
        .containsExactly("etcdserverpb.KV/RangeStream");
    assertThat(Methods.all().stream().flatMap(method -> method.jsonPaths().stream()))
        .doesNotHaveDuplicates();
  }

  @Test
  void unlistedMethod_isForRootAndVotersOnly() {
    Method unlisted = Methods.named("etcdserverpb.KV/Unknown");
    assertThat(unlisted.callers()).isEqualTo(Callers.ROOT);
    assertThat(unlisted.servedByLearner()).isFalse();
  }
}
