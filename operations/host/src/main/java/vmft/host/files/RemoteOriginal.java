package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import vmft.channel.HostAndPort;
import vmft.channel.netty.Inquiry;
import vmft.channel.netty.RepeatedInquiry;
import vmft.control.ReplicaRequest;
import vmft.core.DurableFile;
import vmft.core.Folders;
import vmft.core.MachineId;
import vmft.host.files.CopyServer.Ids;
import vmft.host.files.CopyServer.Listing;
import vmft.host.files.CopyServer.Request;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.loops.Original;
import vmft.host.records.Blueprint;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;
import vmft.host.volume.DamageLog;
import vmft.host.volume.Findings;
import vmft.host.volume.ProgressFile;
import vmft.host.volume.RemoteSource;
import vmft.host.volume.Repairs;
import vmft.host.volume.ReplacedBlocks;
import vmft.host.volume.Reserve;
import vmft.host.volume.VolumeFiles;
import vmft.host.volume.VolumeQuestion;
import vmft.json.Json;
import vmft.nbd.store.FileStore;
import vmft.run.Clearance;
import vmft.run.GuestCache;
import vmft.run.GuestFile;
import vmft.run.MachineOffer;
import vmft.tls.TlsSettings;
import vmft.volume.CheckedImage;
import vmft.volume.ImageCopy;
import vmft.volume.OtherCopies;

/** The files that the {@link CopyServer} of another host has listed. */
public final class RemoteOriginal implements Original {
  private static final int MAX_LISTING_BYTES = 8 << 20;

  private static final Pattern NAME = Pattern.compile("(store/|guest/)?\\w[\\w.-]{0,199}");

  private final MachineId id;
  private final TlsSettings tls;
  private final HostAndPort at;
  private final String machine;
  private final MachineFolder folder;
  private final Ids ids;
  private final Listing listing;

  /**
   * @param id with its key
   * @param folder receives the copy
   * @throws IOException with one line unless that host has the files
   */
  public RemoteOriginal(
      MachineId id, TlsSettings tls, HostAndPort at, MachineFolder folder, KeptCopy wanted)
      throws IOException {
    this.id = id;
    this.tls = tls;
    this.at = at;
    this.machine = MachineId.displayName(id.name());
    this.folder = folder;
    this.ids =
        new Ids(
            wanted.id(),
            wanted.disk().orElse(null),
            wanted.store().orElse(null),
            wanted.savedBy().orElse(null));
    this.listing = list();
  }

  private Listing list() throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    ask(new Request(ids, null, null), MAX_LISTING_BYTES, text);
    return Json.read(text.toString(UTF_8), Listing.class)
        .filter(this::isValid)
        .orElseThrow(() -> new IOException("expected a list of the machine's files from " + at));
  }

  private boolean isValid(Listing it) {
    if (it.files() == null || it.stamp() == null || it.volume() == null || it.store() == null) {
      return false;
    }
    Map<String, Long> files = it.files();
    boolean hasMemory =
        files.containsKey(CopyServer.MEMORY)
            || (ids.store() != null
                && files.keySet().stream().anyMatch(name -> name.startsWith(CopyServer.STORE)));
    return files.keySet().stream().allMatch(NAME.asMatchPredicate())
        && files.values().stream().allMatch(bytes -> bytes != null && bytes >= 0)
        && hasMemory == (ids.savedBy() != null)
        && files.containsKey(CopyServer.VOLUME) == (ids.volume() != null);
  }

  private void ask(Request request, long maxBytes, OutputStream answer) throws IOException {
    ReplicaRequest files = new ReplicaRequest(ReplicaRequest.Kind.FILES, Json.line(request));
    String subject = machine + " " + files.toOrder(id);
    try {
      Inquiry.ask(at, tls, subject, ClusterClient.PATIENCE, MachineOffer.SILENCE, maxBytes, answer);
    } catch (IOException e) {
      throw cannotFetch(e);
    }
  }

  @Override
  public boolean hasSavedMemory() {
    return listing.files().containsKey(CopyServer.MEMORY);
  }

  @Override
  public Progress progress(Item item) {
    return Progress.parse(item == Item.COPY ? listing.volume() : listing.store());
  }

  /** Files get their names last, when they are known to belong together. */
  @Override
  public void copyTo(KeptCopy own, Optional<String> recycled, Clearance clearance)
      throws IOException {
    Blueprint blueprint = own.blueprint();
    GuestCache shelf = new GuestCache(folder.guest(blueprint), Long.MAX_VALUE);
    for (GuestFile file : Blueprints.guestFiles(blueprint)) {
      var _ = shelf.get(file, out -> read(CopyServer.GUEST + file.sha256(), out));
    }
    Path incoming = folder.incoming(blueprint);
    Folders.delete(incoming);
    try {
      DurableFile.createFolders(incoming.resolve(CopyServer.STORE), DurableFile.PRIVATE_FOLDER);
      for (String name : listing.files().keySet()) {
        if (!name.equals(CopyServer.VOLUME) && !name.startsWith(CopyServer.GUEST)) {
          makeRoom(listing.files().get(name), clearance);
          DurableFile.replace(incoming.resolve(name), out -> read(name, out), DurableFile.PRIVATE);
        }
      }
      EarlyAnswers answers = new EarlyAnswers(incoming, this::ask);
      RemoteSource source = new RemoteSource(answers, () -> null);
      recycled.ifPresent(it -> rehearse(folder.volume(blueprint, it), source));
      answers.stopCollecting();
      requireUnchanged();
      clearance.beforeWrite();
      if (own.disk().isPresent()) {
        level(folder.volume(blueprint, own.disk().get()), source);
      }
      if (!answers.wereEnough()) {
        requireUnchanged();
      }
      commit(incoming, own);
    } finally {
      Folders.delete(incoming);
    }
  }

  private void makeRoom(long bytes, Clearance clearance) throws IOException {
    try {
      requireRoom(bytes);
    } catch (IOException _) {
      clearance.beforeWrite();
      requireRoom(bytes);
    }
  }

  private static void rehearse(Path older, RemoteSource source) {
    VolumeFiles files = new VolumeFiles(older);
    try (CheckedImage own = files.peek()) {
      new ImageCopy(own, source, files.replacedBlocks()).rehearse();
    } catch (IOException _) {
      // The copy asks for the rest itself. It does not begin if the other host has gone.
    }
  }

  private void requireUnchanged() throws IOException {
    if (!list().equals(listing)) {
      throw new IOException("the files of %s have changed during the copy".formatted(machine));
    }
  }

  private void commit(Path incoming, KeptCopy own) throws IOException {
    Blueprint blueprint = own.blueprint();
    Path progress = incoming.resolve(CopyServer.PROGRESS);
    if (own.disk().isPresent() && Files.exists(progress)) {
      Path present = folder.progress(blueprint, own.disk().get());
      ProgressFile.inheritRevision(progress, present);
      DurableFile.rename(progress, present);
    }
    if (own.savedBy().isPresent()) {
      DurableFile.rename(
          incoming.resolve(CopyServer.MEMORY), folder.saved(blueprint, own.savedBy().get()));
    }
    if (own.store().isPresent()) {
      DurableFile.rename(
          incoming.resolve(CopyServer.STORE), folder.store(blueprint, own.store().get()).path());
    }
  }

  void read(String name, OutputStream content) throws IOException {
    long bytes = listing.files().getOrDefault(name, 0L);
    ask(new Request(ids, name, listing.stamp()), bytes, content);
  }

  private void level(Path image, RemoteSource source) throws IOException {
    Findings findings = new DamageLog(folder.path().getParent()).of(machine);
    VolumeFiles files = new VolumeFiles(image, OtherCopies.NONE, findings);
    long bytes = listing.files().get(CopyServer.VOLUME);
    try (ProgressFile progress = new ProgressFile(files.progress(), 0);
        ReplacedBlocks replaced = files.replacedBlocks();
        CheckedImage own =
            files.open(FileStore.create(image, bytes), progress, new Repairs(Findings.NONE))) {
      new ImageCopy(own, source, replaced).copyAll();
    }
  }

  private byte[] ask(VolumeQuestion question) throws IOException {
    String subject =
        machine + " " + question.about(ids.life(), ids.volume()).toRequest().toOrder(id);
    byte[] answer;
    try {
      answer =
          RepeatedInquiry.askBytes(
              at,
              tls,
              subject,
              ClusterClient.PATIENCE,
              MachineOffer.SILENCE,
              VolumeQuestion.MAX_ANSWER_BYTES);
    } catch (IOException e) {
      throw cannotFetch(e);
    }
    requireRoom(answer.length);
    return answer;
  }

  private IOException cannotFetch(IOException e) {
    return new IOException("cannot fetch a copy of %s: %s".formatted(machine, e.getMessage()), e);
  }

  private void requireRoom(long bytes) throws IOException {
    Reserve.require(folder.path(), bytes);
  }
}
