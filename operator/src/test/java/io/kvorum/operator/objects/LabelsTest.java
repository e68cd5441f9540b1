package io.kvorum.operator.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.crds.MetadataSpec;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LabelsTest {
  @Test
  void inheritedMetadata_isAddedChangedAndRemoved_andTheRestStays() {
    ObjectMeta own =
        new ObjectMetaBuilder()
            .addToLabels(Labels.INSTANCE, "demo")
            .addToAnnotations("other", "theirs")
            .build();

    ObjectMeta added =
        Labels.inherit(
            own,
            new MetadataSpec(
                Map.of("team", "a", "tier", "db", Labels.INSTANCE, "shop"), Map.of("note", "1")));
    assertThat(added.getLabels())
        .isEqualTo(Map.of("team", "a", "tier", "db", Labels.INSTANCE, "demo"));
    assertThat(added.getAnnotations()).containsEntry("note", "1");

    ObjectMeta changed = Labels.inherit(added, new MetadataSpec(Map.of("team", "b"), null));
    assertThat(changed.getLabels()).isEqualTo(Map.of("team", "b", Labels.INSTANCE, "demo"));
    assertThat(changed.getAnnotations()).doesNotContainKey("note");

    assertThat(Labels.inherit(changed, MetadataSpec.NONE)).isEqualTo(own);
  }
}
