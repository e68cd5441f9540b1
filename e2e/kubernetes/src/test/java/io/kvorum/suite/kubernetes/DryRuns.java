package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// What an API server with the CRDs of one version makes of manifests. Each version gets an API
/// group of its own, so that one server can have them all.
///
/// @param accepted by the manifest's index, the object with its defaults
/// @param errors by the manifest's index, why it is rejected
record DryRuns(Map<Integer, JsonNode> accepted, Map<Integer, String> errors) {

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern ERROR = Pattern.compile("/manifests/(\\d+)\\.json\": (.*)");

  /// Installs the CRDs, and creates the manifests in a dry run.
  ///
  /// @param directory a new one, whose name is the first label of the group
  static DryRuns of(
      ApiServerProcess server, Path directory, List<JsonNode> crds, List<ObjectNode> manifests)
      throws IOException {
    String group = directory.getFileName() + ".kvorum.io";
    install(server, Files.createDirectories(directory.resolve("crds")), group, crds);
    Path files = Files.createDirectory(directory.resolve("manifests"));
    for (int at = 0; at < manifests.size(); at++) {
      ObjectNode manifest = manifests.get(at).deepCopy();
      manifest.put("apiVersion", manifest.path("apiVersion").asText().replace("kvorum.io", group));
      manifest.withObjectProperty("metadata").remove("namespace");
      manifest.withObject("/metadata/annotations").put("index", Integer.toString(at));
      Files.writeString(files.resolve(at + ".json"), manifest.toString());
    }
    Program.Result result =
        server
            .kubectl(
                "create", "--dry-run=server", "--validate=strict", "-ojson", "-f", files.toString())
            .run(ClusterFixture.SETTLES);
    var runs = new DryRuns(new HashMap<>(), new HashMap<>());
    for (JsonNode object :
        JSON.readerFor(JsonNode.class).<JsonNode>readValues(result.output()).readAll()) {
      runs.accepted.put(object.at("/metadata/annotations/index").asInt(), object);
    }
    for (MatchResult error : ERROR.matcher(result.errors()).results().toList()) {
      runs.errors.put(Integer.parseInt(error.group(1)), error.group(2));
    }
    if (runs.accepted.size() + runs.errors.size() != manifests.size()) {
      throw new AssertionError("kubectl has not answered for each manifest:\n" + result.errors());
    }
    return runs;
  }

  private static void install(
      ApiServerProcess server, Path directory, String group, List<JsonNode> crds)
      throws IOException {
    for (JsonNode original : crds) {
      ObjectNode crd = original.deepCopy();
      String plural = crd.at("/spec/names/plural").asText();
      crd.withObjectProperty("metadata").put("name", plural + "." + group);
      crd.withObjectProperty("spec").put("group", group);
      Files.writeString(directory.resolve(plural + ".json"), crd.toString());
    }
    Kubernetes.mustSucceed(server.kubectl("create", "-f", directory.toString()));
    Await.until(
        "discovery lists the kinds of " + group,
        ClusterFixture.SETTLES,
        () ->
            server
                    .kubectl("api-resources", "--api-group=" + group, "-oname")
                    .run(ClusterFixture.SETTLES)
                    .output()
                    .lines()
                    .count()
                == crds.size());
  }
}
