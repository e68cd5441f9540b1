package io.kvorum.node.backup.destination;

import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobItemProperties;
import com.azure.storage.blob.models.BlobListDetails;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.blob.options.BlockBlobStageBlockOptions;
import com.azure.storage.blob.specialized.BlockBlobClient;
import com.google.common.hash.Hashing;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;

/// A directory in a container of Azure Blob Storage. Azure's library repeats the calls that fail.
final class AzureDestination implements Destination {

  private static final int BLOCK_BYTES = 8 << 20;

  /// Azure's limit.
  private static final long MAX_BLOCKS = 50_000;

  /// The answers that a writer gets if the name is taken. The winner's commit discards the blocks
  /// of all other writers.
  private static final String TAKEN =
      "BlobAlreadyExists|ConditionNotMet|InvalidBlockList|BlobImmutable.*|LeaseIdMissing";

  private static final String LOCKED = "BlobImmutable.*|LeaseIdMissing|SnapshotsPresent";
  private static final String IS_FOLDER = "hdi_isfolder";

  private final AzureAddress address;
  private final BlobContainerClient container;

  AzureDestination(AzureAddress address, Map<String, String> variables, Duration longestPause) {
    this.address = address;
    this.container = AzureClients.create(address, variables, longestPause);
  }

  static Destination open(AzureAddress address) {
    return new AzureDestination(address, System.getenv(), AzureClients.LONGEST_PAUSE);
  }

  @Override
  public String uri(String name) {
    return address.uri(name);
  }

  @Override
  @SuppressWarnings("deprecation") // Azure checks a block by its MD5.
  public boolean create(String name, InputStream content) {
    BlockBlobClient blob = blob(name);
    var hashed = new HashedContent(content);
    var ids = new ArrayList<String>();
    byte[] block = hashed.next(BLOCK_BYTES);
    for (; block.length > 0; block = hashed.next(BLOCK_BYTES)) {
      // Writers of one name share its uncommitted blocks, so no two may choose the same ID.
      byte[] id = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
      ids.add(Base64.getEncoder().encodeToString(id));
      var options = new BlockBlobStageBlockOptions(ids.getLast(), BinaryData.fromBytes(block));
      options.setContentMd5(Hashing.md5().hashBytes(block).asBytes());
      if (!write(name, () -> blob.stageBlockWithResponse(options, null, Context.NONE))) {
        return hashed.isStoredIn(this, name);
      }
    }
    return write(name, () -> blob.commitBlockList(ids, /* overwrite= */ false))
        || hashed.isStoredIn(this, name);
  }

  /// Returns false if the request failed because a blob has the name.
  private boolean write(String name, Runnable request) {
    try {
      request.run();
      return true;
    } catch (RuntimeException e) {
      if (AzureFailure.code(e).matches(TAKEN) && call("write", name, blob(name)::exists)) {
        return false;
      }
      throw AzureFailure.explain("write " + uri(name), e);
    }
  }

  @Override
  public long maxObjectBytes() {
    return MAX_BLOCKS * BLOCK_BYTES;
  }

  /// The library reads range by range, each on the condition that the blob is still the same.
  @Override
  public InputStream read(String name) {
    BlockBlobClient blob = blob(name);
    InputStream ranges = call("read", name, blob::openInputStream);
    return new InputStream() {
      @Override
      public int read() {
        return call("read", name, ranges::read);
      }

      @Override
      public int read(byte[] bytes, int offset, int length) {
        return length == 0 ? 0 : call("read", name, () -> ranges.read(bytes, offset, length));
      }
    };
  }

  @Override
  public List<StoredObject> list(String prefix) {
    var options =
        new ListBlobsOptions()
            .setPrefix(address.prefix() + prefix)
            .setDetails(new BlobListDetails().setRetrieveMetadata(true));
    // An account with a hierarchical namespace lists each directory as an empty blob.
    return call("list", prefix, () -> container.listBlobs(options, null).stream().toList()).stream()
        .filter(item -> !item.getName().endsWith("/"))
        .filter(item -> item.getMetadata() == null || !item.getMetadata().containsKey(IS_FOLDER))
        .map(this::stored)
        .sorted(Comparator.comparing(StoredObject::name))
        .toList();
  }

  private StoredObject stored(BlobItem item) {
    BlobItemProperties blob = item.getProperties();
    return new StoredObject(
        name(item), blob.getContentLength(), blob.getLastModified().toInstant());
  }

  @Override
  public List<String> directories() {
    List<BlobItem> top =
        call("list", "", () -> container.listBlobsByHierarchy(address.prefix()).stream().toList());
    return top.stream().filter(BlobItem::isPrefix).map(it -> name(it).replace("/", "")).toList();
  }

  /// Azure lets a delete succeed if only the blob's version is immutable, and hides that version.
  @Override
  public boolean delete(String name) {
    BlockBlobClient blob = blob(name);
    try {
      BlobProperties stored = blob.getProperties();
      OffsetDateTime until = stored.getImmutabilityPolicy().getExpiryTime();
      if (Boolean.TRUE.equals(stored.hasLegalHold())
          || (until != null && until.isAfter(OffsetDateTime.now(until.getOffset())))) {
        return false;
      }
      blob.delete();
      return true;
    } catch (RuntimeException e) {
      boolean missing = AzureFailure.code(e).equals("BlobNotFound");
      if (missing || AzureFailure.code(e).matches(LOCKED)) {
        return missing;
      }
      throw AzureFailure.explain("delete " + uri(name), e);
    }
  }

  /// Azure removes uncommitted blocks itself, after a week.
  @Override
  public void abortUploads(String prefix, Duration olderThan) {}

  /// The library's client has nothing to close.
  @Override
  public void close() {}

  private BlockBlobClient blob(String name) {
    return container.getBlobClient(address.blob(name)).getBlockBlobClient();
  }

  private String name(BlobItem item) {
    return item.getName().substring(address.prefix().length());
  }

  private <T> T call(String operation, String name, Callable<T> request) {
    try {
      return request.call();
    } catch (Exception e) {
      throw AzureFailure.explain(operation + " " + uri(name), e);
    }
  }
}
