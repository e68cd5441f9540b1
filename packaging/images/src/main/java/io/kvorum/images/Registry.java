package io.kvorum.images;

import com.google.cloud.tools.jib.api.Credential;
import com.google.cloud.tools.jib.api.CredentialRetriever;
import com.google.cloud.tools.jib.api.DescriptorDigest;
import com.google.cloud.tools.jib.api.ImageReference;
import com.google.cloud.tools.jib.api.RegistryException;
import com.google.cloud.tools.jib.blob.BlobDescriptor;
import com.google.cloud.tools.jib.blob.Blobs;
import com.google.cloud.tools.jib.event.EventHandlers;
import com.google.cloud.tools.jib.frontend.CredentialRetrieverFactory;
import com.google.cloud.tools.jib.hash.Digests;
import com.google.cloud.tools.jib.http.FailoverHttpClient;
import com.google.cloud.tools.jib.image.json.BuildableManifestTemplate.ContentDescriptorTemplate;
import com.google.cloud.tools.jib.image.json.OciIndexTemplate;
import com.google.cloud.tools.jib.image.json.OciManifestTemplate;
import com.google.cloud.tools.jib.json.JsonTemplateMapper;
import com.google.cloud.tools.jib.registry.RegistryClient;
import com.google.cloud.tools.jib.registry.credentials.CredentialRetrievalException;
import com.google.cloud.tools.jib.tar.TarExtractor;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Pushes archives unchanged, so that their digests are the same in the registry.
final class Registry {

  private Registry() {}

  /// The credentials that `docker login` has stored.
  static CredentialRetriever credentials(ImageReference image) {
    String directory = System.getenv("DOCKER_CONFIG");
    var retrievers = CredentialRetrieverFactory.forImage(image, _ -> {});
    return directory == null
        ? retrievers.dockerConfig()
        : retrievers.dockerConfig(Path.of(directory, "config.json"));
  }

  /// Pushes the archives of one image, and tags an index of their platforms.
  ///
  /// @return the digest of the index
  static DescriptorDigest push(
      List<Archive> archives, ImageReference target, boolean insecure, Path scratch)
      throws IOException {
    var http = new FailoverHttpClient(insecure, insecure, _ -> {});
    try {
      if (!insecure) {
        // Fail fast: Jib would retry a rejected certificate for a minute.
        URI.create("https://" + target.getRegistry()).toURL().openConnection().connect();
      }
      RegistryClient client = logIn(target, http);
      var index = new OciIndexTemplate();
      for (Archive archive : archives) {
        Path layout = scratch.resolve(archive.file().getFileName());
        TarExtractor.extract(archive.file(), layout);
        index.addManifest(push(client, layout, archive.platform()));
      }
      return client.pushManifest(index, target.getQualifier());
    } catch (IOException | RegistryException | CredentialRetrievalException e) {
      throw new ImageBuildException(
          ("cannot push %s: %s\nLog in with `docker login`. A registry without a"
                  + " trusted certificate needs --insecure.")
              .formatted(target, e.getMessage()),
          e);
    } finally {
      http.shutDown();
    }
  }

  private static RegistryClient logIn(ImageReference target, FailoverHttpClient http)
      throws IOException, RegistryException, CredentialRetrievalException {
    Credential credential = credentials(target).retrieve().orElse(null);
    RegistryClient client =
        RegistryClient.factory(
                EventHandlers.NONE, target.getRegistry(), target.getRepository(), http)
            .setCredential(credential)
            .newRegistryClient();
    if (!client.doPushBearerAuth() && credential != null && !credential.isOAuth2RefreshToken()) {
      client.configureBasicAuth();
    }
    return client;
  }

  private static OciIndexTemplate.ManifestDescriptorTemplate push(
      RegistryClient client, Path layout, Platform platform) throws IOException, RegistryException {
    ContentDescriptorTemplate listed =
        JsonTemplateMapper.readJsonFromFile(layout.resolve("index.json"), OciIndexTemplate.class)
            .getManifests()
            .getFirst();
    OciManifestTemplate manifest =
        JsonTemplateMapper.readJsonFromFile(blob(layout, listed), OciManifestTemplate.class);
    var blobs = new ArrayList<>(manifest.getLayers());
    blobs.add(Objects.requireNonNull(manifest.getContainerConfiguration()));
    for (ContentDescriptorTemplate blob : blobs) {
      if (client.checkBlob(digest(blob)).isEmpty()) {
        client.pushBlob(digest(blob), Blobs.from(blob(layout, blob)), null, _ -> {});
      }
    }
    BlobDescriptor pushed = Digests.computeDigest(manifest);
    client.pushManifest(manifest, pushed.getDigest().toString());
    // Jib reads such an entry, but has no public way to make one.
    return JsonTemplateMapper.readJson(
        """
        {"mediaType": "%s", "size": %s, "digest": "%s",
         "platform": {"os": "linux", "architecture": "%s"}}
        """
            .formatted(
                manifest.getManifestMediaType(), pushed.getSize(), pushed.getDigest(), platform),
        OciIndexTemplate.ManifestDescriptorTemplate.class);
  }

  private static Path blob(Path layout, ContentDescriptorTemplate blob) {
    return layout.resolve("blobs/sha256").resolve(digest(blob).getHash());
  }

  private static DescriptorDigest digest(ContentDescriptorTemplate blob) {
    return Objects.requireNonNull(blob.getDigest());
  }
}
