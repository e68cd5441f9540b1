package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.schema.FieldError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Defaults and validates Jobs. The server generates their selector, and most of their spec is
/// immutable.
final class JobRules implements KindRules {

  private static final String PREFIX = "batch.kubernetes.io/";
  private static final String UID_LABEL = "controller-uid";
  private static final String NAME_LABEL = "job-name";

  private static final List<String> COUNTS =
      List.of(
          "parallelism",
          "completions",
          "activeDeadlineSeconds",
          "backoffLimit",
          "ttlSecondsAfterFinished");

  private static final List<String> IMMUTABLE =
      List.of("completions", "selector", "completionMode", "podFailurePolicy", "managedBy");

  @Override
  public void prepareCreate(ObjectNode job) {
    if (!Json.flag(job, "spec", "manualSelector") && Json.has(job, "spec", "template")) {
      ObjectNode labels = Json.with(job, "spec", "template", "metadata", "labels");
      generatedLabels(job)
          .forEach((key, value) -> labels.putIfAbsent(key, TextNode.valueOf(value)));
      Json.with(job, "spec", "selector", "matchLabels")
          .putIfAbsent(PREFIX + UID_LABEL, TextNode.valueOf(Json.text(job, "metadata", "uid")));
    }
    prepare(job);
    job.putObject("status");
  }

  private static Map<String, String> generatedLabels(ObjectNode job) {
    var labels = new TreeMap<String, String>();
    for (String prefix : List.of(PREFIX, "")) {
      labels.put(prefix + UID_LABEL, Json.text(job, "metadata", "uid"));
      labels.put(prefix + NAME_LABEL, Json.text(job, "metadata", "name"));
    }
    return labels;
  }

  @Override
  public void prepare(ObjectNode job) {
    ObjectNode spec = Json.with(job, "spec");
    if (!spec.has("parallelism")) {
      spec.put("parallelism", 1);
      spec.putIfAbsent("completions", IntNode.valueOf(1));
    }
    if (!spec.has("podReplacementPolicy")) {
      spec.put(
          "podReplacementPolicy", spec.has("podFailurePolicy") ? "Failed" : "TerminatingOrFailed");
    }
    JsonNode labels = Json.at(spec, "template", "metadata", "labels");
    if (labels != null && Json.fields(job, "metadata", "labels").isEmpty()) {
      Json.with(job, "metadata").set("labels", labels.deepCopy());
    }
    if (Json.at(spec, "template", "spec") instanceof ObjectNode pod) {
      PodRules.prepareSpec(pod);
    }
  }

  @Override
  public List<FieldError> check(ObjectNode job) {
    var errors = new ArrayList<FieldError>();
    JsonNode spec = job.path("spec");
    for (String field : COUNTS) {
      if (Json.number(spec, 0, field) < 0) {
        errors.add(
            FieldError.invalid(
                "spec." + field, spec.path(field), "must be greater than or equal to 0"));
      }
    }
    checkSelector(job, errors);
    JsonNode template = spec.path("template");
    Metadata.checkLabelsAndAnnotations(template.path("metadata"), "spec.template", errors);
    errors.addAll(PodRules.checkSpec(template.path("spec"), "spec.template.spec"));
    if (!List.of("OnFailure", "Never").contains(Json.text(template, "spec", "restartPolicy"))) {
      errors.add(
          FieldError.required(
              "spec.template.spec.restartPolicy", "valid values: \"OnFailure\", \"Never\""));
    }
    if (spec.has("podFailurePolicy")) {
      errors.addAll(FailurePolicyRules.check(spec));
    }
    if (Json.text(spec, "completionMode").equals("Indexed")
        || Stream.of("backoffLimitPerIndex", "maxFailedIndexes", "successPolicy")
            .anyMatch(spec::has)) {
      errors.add(FieldError.forbidden("spec", "the local Kubernetes has no indexed Jobs"));
    }
    return errors;
  }

  private static void checkSelector(ObjectNode job, List<FieldError> errors) {
    JsonNode selector = job.path("spec").path("selector");
    JsonNode template = job.path("spec").path("template");
    JsonNode labels = template.path("metadata").path("labels");
    if (selector.isMissingNode()) {
      errors.add(FieldError.required("spec.selector", ""));
      return;
    }
    if (!Selector.ofObject(selector).selects(template)) {
      errors.add(
          FieldError.invalid(
              "spec.template.metadata.labels",
              labels,
              "`selector` does not match template `labels`"));
    }
    if (Json.flag(job, "spec", "manualSelector")) {
      return;
    }
    ObjectNode generated = Json.object();
    generatedLabels(job)
        .forEach((key, value) -> {
          Json.with(generated, "metadata", "labels").put(key, value);
          if (!Json.text(labels, key).equals(value)) {
            errors.add(
                FieldError.invalid(
                    "spec.template.metadata.labels[" + key + "]",
                    labels,
                    "must be '" + value + "'"));
          }
        });
    if (!Selector.ofObject(selector).selects(generated)) {
      errors.add(FieldError.invalid("spec.selector", selector, "`selector` not auto-generated"));
    }
  }

  @Override
  public List<FieldError> checkUpdate(ObjectNode job, ObjectNode before) {
    var errors = new ArrayList<FieldError>();
    JsonNode spec = job.path("spec");
    for (String field : IMMUTABLE) {
      if (!Json.same(spec.get(field), before.path("spec").get(field))) {
        errors.add(FieldError.invalid("spec." + field, spec.path(field), "field is immutable"));
      }
    }
    boolean neverStarted =
        Json.flag(before, "spec", "suspend") && !Json.has(before, "status", "startTime");
    if (!Json.same(frozenTemplate(job, neverStarted), frozenTemplate(before, neverStarted))) {
      errors.add(FieldError.invalid("spec.template", spec.path("template"), "field is immutable"));
    }
    return errors;
  }

  /// The immutable part of the template. Until a suspended Job first starts, the place of its Pods
  /// may change.
  private static ObjectNode frozenTemplate(ObjectNode job, boolean neverStarted) {
    ObjectNode template = Json.with(job.deepCopy(), "spec", "template");
    if (neverStarted) {
      Json.with(template, "metadata").remove(List.of("labels", "annotations"));
      Json.with(template, "spec").remove(List.of("nodeSelector", "tolerations", "schedulingGates"));
      Json.with(template, "spec", "affinity").remove("nodeAffinity");
    }
    return template;
  }
}
