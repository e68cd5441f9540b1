package io.kvorum.localkube.kubelet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.localkube.json.Json;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Addresses of Pods belong to nobody else on the machine.
final class AddressesTest {

  @Test
  void clustersSideBySide_haveSubnetsOfTheirOwn_andLeaveTestsTheirs(@TempDir Path directory) {
    for (int seed = 0; seed < 50; seed++) {
      try (var one = new Addresses(directory.resolve("one" + seed), new SplittableRandom(seed));
          var other =
              new Addresses(directory.resolve("other" + seed), new SplittableRandom(seed))) {
        int first = subnet(one);
        assertThat(first).isNotEqualTo(subnet(other)).matches(net -> net < 64 || net > 191);
      }
    }
  }

  @Test
  void podRecreated_hasAnotherAddress(@TempDir Path directory) {
    try (var addresses = new Addresses(directory.resolve("file"), new SplittableRandom(1))) {
      String first = addresses.ofPod(pod("a"));
      assertThat(addresses.ofPod(pod("a"))).isEqualTo(first);
      assertThat(addresses.ofPod(pod("b"))).isNotEqualTo(first);
    }
  }

  @Test
  void nextStart_hasTheSameSubnet_orSaysThatItIsTaken(@TempDir Path directory) {
    Path file = directory.resolve("file");
    String address;
    try (var first = new Addresses(file, new SplittableRandom())) {
      address = first.controlPlane();
      assertThatThrownBy(() -> new Addresses(file, new SplittableRandom()))
          .hasMessageContaining("another local Kubernetes has taken");
    }
    try (var next = new Addresses(file, new SplittableRandom())) {
      assertThat(next.controlPlane()).isEqualTo(address);
    }
  }

  private static JsonNode pod(String uid) {
    return Json.parse("{\"metadata\": {\"name\": \"demo-1\", \"uid\": \"%s\"}}".formatted(uid));
  }

  private static int subnet(Addresses addresses) {
    return Integer.parseInt(addresses.controlPlane().split("\\.", -1)[1]);
  }
}
