package vmft.disk;

import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.nbd.Holder;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientState;
import vmft.nbd.client.ExportInfo;
import vmft.nbd.wire.NbdError;
import vmft.replica.runtime.DiskLink;

/**
 * A replica's link to a remote disk. Requests come from the replica's thread, answers from the
 * client's.
 */
public final class NbdDiskLink implements DiskLink {
  private final BlockClient client;
  private volatile Listener listener;
  private final FailedRequests failures = new FailedRequests("the guest gets I/O errors");
  private volatile boolean machineSaved;

  /** Checks the disk of a machine that is starting; null once it is open. */
  private volatile Consumer<ExportInfo> begin;

  /**
   * @param client is not closed by the link
   */
  public NbdDiskLink(BlockClient client) {
    this.client = Objects.requireNonNull(client, "client");
  }

  /** The holder that opens the disk in this term. */
  public static Holder holderOf(Term term, boolean begins) {
    String machine = term.machine().name().replaceAll("[^A-Za-z0-9-]", "-");
    // Machines of the same name differ at the end, so keep that.
    int excess = Math.max(0, machine.length() - Holder.MAX_NAME);
    MachineId id = term.machine().withName(machine.substring(excess));
    return new Holder(new Term(id, term.number()), begins);
  }

  /** Sets the listener that receives one line for each fault. */
  public void onFault(Consumer<String> to) {
    failures.reportTo(to);
  }

  /** Why the disk does not serve the guest now, in one line. */
  public Optional<String> fault() {
    ClientState state = client.state();
    return switch (state.kind()) {
      case STALLED, SHUT_OUT -> Optional.of(state.why());
      case CONNECTED, OPENING, CLOSED -> failures.current();
    };
  }

  @Override
  public void onMachineSaved() {
    machineSaved = true;
  }

  /** Whether a snapshot relies on the writes that the server has answered. */
  public boolean isMachineSaved() {
    return machineSaved;
  }

  @Override
  public void listen(Listener to) {
    listener = to;
  }

  /**
   * Tells the listener that the disk is lost. The owner must call this when the client is shut out.
   */
  public void onShutOut(String reason) {
    Listener current = listener;
    if (current != null) {
      current.onLost(reason);
    }
  }

  /**
   * The next {@link #open} is for a machine that is starting, which may take the disk of another.
   *
   * @param check throws a {@link VmftException} if the machine cannot use the disk
   */
  public void beginWithNextOpening(Consumer<ExportInfo> check) {
    begin = check;
  }

  @Override
  public void open(Term term) {
    Consumer<ExportInfo> check = begin;
    begin = null;
    client.reopen(
        holderOf(term, check != null),
        new BlockClient.OpenCallback() {
          @Override
          public void onOpened(ExportInfo info) {
            try {
              if (check != null) {
                check.accept(info);
              }
            } catch (VmftException e) {
              listener.onLost(e.getMessage());
              return;
            }
            listener.onOpened();
          }

          @Override
          public void onRefused(String why) {
            listener.onLost(why);
          }
        });
  }

  @Override
  public void submit(DiskRequest request) {
    long offset = request.offset();
    int length = request.length();
    BlockClient.IoCallback done = status -> answer(request, status, new byte[0]);
    switch (request.operation()) {
      case READ -> client.read(offset, length, (status, data) -> answer(request, status, data));
      case WRITE -> client.write(offset, request.data(), done);
      case FLUSH -> client.flush(done);
      case DISCARD -> client.trim(offset, length, done);
      case WRITE_ZEROES -> client.writeZeroes(offset, length, false, done);
      case WRITE_ZEROES_AND_UNMAP -> client.writeZeroes(offset, length, true, done);
    }
  }

  @Override
  public boolean isReachable() {
    ClientState.Kind kind = client.state().kind();
    return kind == ClientState.Kind.CONNECTED || kind == ClientState.Kind.OPENING;
  }

  private void answer(DiskRequest request, NbdError status, byte[] data) {
    if (status == NbdError.OK) {
      failures.onSuccess(request);
    } else {
      failures.onFailure(
          request, status == NbdError.ENOSPC ? "its server has no space left" : "error " + status);
    }
    listener.onAnswer(
        status == NbdError.OK
            ? new DiskAnswer(request.number(), true, data)
            : DiskAnswer.failed(request.number()));
  }
}
