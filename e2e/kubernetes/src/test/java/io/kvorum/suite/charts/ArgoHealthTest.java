package io.kvorum.suite.charts;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.luaj.vm2.Globals;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.lib.jse.JsePlatform;

/// Tests Argo CD's health check for each kind, using test cases in Argo CD's own format.
final class ArgoHealthTest {

  private static final Path DIRECTORY = ProjectRoot.find().resolve("manifests/argocd/kvorum.io");

  @TestFactory
  Stream<DynamicTest> cases() throws IOException {
    var cases = new ArrayList<DynamicTest>();
    for (String kind :
        List.of(
            "StoreCluster", "StoreBackup", "StoreBackupSchedule", "StoreOperation", "StoreUser")) {
      for (JsonNode each : yaml(kind + "/health_test.yaml").required("tests")) {
        String input = kind + "/" + each.path("inputPath").asText();
        cases.add(DynamicTest.dynamicTest(input, () -> check(kind, input, each)));
      }
    }
    return cases.stream();
  }

  private static void check(String kind, String input, JsonNode test) throws IOException {
    Globals lua = JsePlatform.standardGlobals();
    lua.set("obj", value(yaml(input)));
    LuaValue health = lua.load(Files.readString(DIRECTORY.resolve(kind + "/health.lua"))).call();
    assertThat(health.get("status").tojstring())
        .isEqualTo(test.at("/healthStatus/status").asText());
    assertThat(health.get("message").tojstring())
        .isEqualTo(test.at("/healthStatus/message").asText());
  }

  private static LuaValue value(JsonNode json) {
    if (json.isBoolean()) {
      return LuaValue.valueOf(json.asBoolean());
    }
    if (json.isValueNode()) {
      return json.isNumber() ? LuaValue.valueOf(json.asInt()) : LuaValue.valueOf(json.asText());
    }
    var table = new LuaTable();
    json.properties().forEach(field -> table.set(field.getKey(), value(field.getValue())));
    for (int i = 0; json.has(i); i++) {
      table.set(i + 1, value(json.get(i)));
    }
    return table;
  }

  private static JsonNode yaml(String file) throws IOException {
    return Chart.objects(Files.readString(DIRECTORY.resolve(file))).getFirst();
  }
}
