package io.kvorum.node.datadir.offline;

import io.kvorum.node.config.Url;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.RestoredMember;
import io.kvorum.node.datadir.offline.RestoreRequest.Origin;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// A restore with default settings, which a test changes before it runs it.
public final class TestRestore {
  private final Path backup;
  private final Path data;
  private Path log;
  private String token = RestoredMember.DEFAULT_TOKEN;
  private Origin origin = new Origin.Backup();
  private long bump;
  private long compact;
  private boolean ifMissing;
  private @Nullable Path passwordFile;

  public TestRestore(Path backup, Path data) {
    this.backup = backup;
    this.data = data;
    log = DataDirectory.defaultLog(data);
  }

  public TestRestore ifMissing() {
    ifMissing = true;
    return this;
  }

  public TestRestore standbyOf(long clusterId) {
    origin = new Origin.Import(clusterId);
    return this;
  }

  public TestRestore copyOf(Path original) {
    origin = new Origin.Copy(original);
    return this;
  }

  TestRestore logIn(Path directory) {
    log = directory;
    return this;
  }

  TestRestore token(String text) {
    token = text;
    return this;
  }

  TestRestore bump(long revisions) {
    bump = revisions;
    return this;
  }

  TestRestore compact(long revision) {
    compact = revision;
    return this;
  }

  TestRestore password(Path file) {
    passwordFile = file;
    return this;
  }

  Path data() {
    return data;
  }

  RestoreRequest request() {
    String url = RestoredMember.DEFAULT_URL;
    var accounts = new OperatorAccounts(false, passwordFile);
    return new RestoreRequest(
        new Restore.Options(data, log, false, bump, 0, compact, accounts),
        RestoredMember.of("default", "default=" + url, token, Url.parseList(url)),
        false,
        ifMissing);
  }

  public OfflineRun run() {
    return OfflineRun.of(progress -> request().run(backup, origin, progress).json());
  }
}
