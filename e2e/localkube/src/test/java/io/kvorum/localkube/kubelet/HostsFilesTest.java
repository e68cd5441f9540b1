package io.kvorum.localkube.kubelet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HostsFilesTest {

  @Test
  void service_hasItsShortName_onlyInItsNamespace(@TempDir Path directory) {
    ObjectNode service = object("shop", "orders");
    service.putObject("spec").put("clusterIP", "127.1.2.3");
    try (var addresses = new Addresses(directory.resolve("addresses"), new SplittableRandom(1))) {
      var files = new HostsFiles(directory, addresses);
      List<ObjectNode> pods = List.of(object("shop", "near"), object("other", "far"));
      files.update(pods, List.of());
      files.update(pods, List.of(service));

      String everywhere =
          "127.0.0.1 localhost\n127.1.2.3 orders.shop.svc.cluster.local orders.shop.svc orders.shop";
      assertThat(files.path("shop")).hasContent(everywhere + " orders");
      assertThat(files.path("other")).hasContent(everywhere);
    }
  }

  private static ObjectNode object(String namespace, String name) {
    ObjectNode object = Json.object();
    object.putObject("metadata").put("namespace", namespace).put("name", name);
    return object;
  }
}
