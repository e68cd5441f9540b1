package io.kvorum.operator.kubernetes;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.StoreState;
import io.kvorum.crds.StoreStateSpec;
import io.kvorum.operator.model.ChangeRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads and writes the StoreState in which the operator keeps its record of an object.
public final class StoreStates {
  private static final Logger LOG = LoggerFactory.getLogger(StoreStates.class);

  /// A record's methods, such as `isAt`, are no part of what is stored.
  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .addModule(new JavaTimeModule())
          .addMixIn(ChangeRecord.class, StoredChange.MixIn.class)
          .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
          .defaultPropertyInclusion(
              JsonInclude.Value.construct(
                  JsonInclude.Include.NON_NULL, JsonInclude.Include.NON_NULL))
          .build();

  /// The newest format of the records that this operator knows. One without a number has format 1.
  private static final int FORMAT = 1;

  private static final String FORMAT_FIELD = "format";
  private static final String UNPARSABLE = "unparsable";

  private StoreStates() {}

  /// The record; empty if there is no StoreState, or it is that of an earlier owner. One that was
  /// read and cannot be parsed counts as lost, because no retry would help.
  ///
  /// @throws NewerRecordException if it has a later format
  public static <T> Optional<T> read(@Nullable StoreState state, String ownerUid, Class<T> type) {
    if (state == null || !ownerUid.equals(state.getSpec().ownerUID())) {
      return Optional.empty();
    }
    long format = state.getSpec().data().path(FORMAT_FIELD).asLong(1);
    if (format > FORMAT) {
      throw new NewerRecordException(state.getMetadata(), format, FORMAT);
    }
    try {
      return Optional.of(JSON.treeToValue(RollbackGuard.remove(state.getSpec().data()), type));
    } catch (JsonProcessingException e) {
      LOG.warn(
          "StoreState {}/{} cannot be parsed: {}",
          state.getMetadata().getNamespace(),
          state.getMetadata().getName(),
          e.getOriginalMessage());
      return Optional.empty();
    }
  }

  /// Whether the owner has a record that [#read] cannot return.
  private static boolean isUnparsable(StoreState state, String ownerUid, Class<?> type) {
    return ownerUid.equals(state.getSpec().ownerUID()) && read(state, ownerUid, type).isEmpty();
  }

  /// Writes a record, unless the StoreState has changed since it was `seen`. What could not be
  /// parsed is kept in it, for a person to read.
  ///
  /// @param metadata its first owner is the object that the record is of
  /// @throws KubernetesClientException with code 409 if it has changed
  public static StoreState write(
      KubernetesClient client, @Nullable StoreState seen, ObjectMeta metadata, Object record) {
    var state = new StoreState();
    state.setMetadata(metadata);
    state.setSpec(spec(metadata.getOwnerReferences().getFirst().getUid(), record));
    if (seen == null) {
      return client.resource(state).create();
    }
    if (isUnparsable(seen, state.getSpec().ownerUID(), record.getClass())) {
      state.getSpec().data().set(UNPARSABLE, seen.getSpec().data());
    } else if (seen.getSpec().data().has(UNPARSABLE)) {
      state.getSpec().data().set(UNPARSABLE, seen.getSpec().data().get(UNPARSABLE));
    }
    metadata.setResourceVersion(seen.getMetadata().getResourceVersion());
    return client.resource(state).update();
  }

  public static StoreStateSpec spec(String ownerUid, Object record) {
    ObjectNode fields = RollbackGuard.add(JSON.valueToTree(record));
    return new StoreStateSpec(ownerUid, fields.put(FORMAT_FIELD, FORMAT));
  }

  /// Reads from the API server.
  public static @Nullable StoreState get(KubernetesClient client, String namespace, String name) {
    return client.resources(StoreState.class).inNamespace(namespace).withName(name).get();
  }
}
