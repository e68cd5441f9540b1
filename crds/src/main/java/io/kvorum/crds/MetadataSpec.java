package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Labels and annotations to add to an object.
@ApiType
public record MetadataSpec(
    @Size(max = 64)
        @ValidationRule(
            value =
                "self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.startsWith('kvorum.io/'))",
            message =
                "each key must be a qualified name such as example.org/team, and must not start with kvorum.io/")
        @JsonPropertyDescription("Labels to add.")
        @Nullable Map<String, @Pattern("^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$") String>
            labels,
    @Size(max = 64)
        @ValidationRule(
            value =
                "self.all(key, key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$') && !key.startsWith('kvorum.io/'))",
            message =
                "each key must be a qualified name such as example.org/team, and must not start with kvorum.io/")
        @JsonPropertyDescription("Annotations to add.")
        @Nullable Map<String, String> annotations) {
  public static final MetadataSpec NONE = new MetadataSpec(null, null);

  public Map<String, String> allLabels() {
    return Objects.requireNonNullElse(labels, Map.of());
  }

  public Map<String, String> allAnnotations() {
    return Objects.requireNonNullElse(annotations, Map.of());
  }

  /// These labels and annotations, with others on top.
  public MetadataSpec and(@Nullable MetadataSpec more) {
    var bothLabels = new TreeMap<>(allLabels());
    var bothAnnotations = new TreeMap<>(allAnnotations());
    if (more != null) {
      bothLabels.putAll(more.allLabels());
      bothAnnotations.putAll(more.allAnnotations());
    }
    return new MetadataSpec(bothLabels, bothAnnotations);
  }
}
