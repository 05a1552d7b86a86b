package vmft.cli.relay;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.control.SocketFolder;

/** Asks a {@link RelayServer} with the same {@link Fingerprint}. Thread-safe. */
public record RelayClient(String fingerprint) {
  static final String SUFFIX = ".host";

  /** Ends the names of the sockets that are worth trying. */
  static String label(String fingerprint) {
    return "-" + Integer.toHexString(fingerprint.hashCode());
  }

  /**
   * Sends a request to a host, and returns its answer. That is empty if no host runs, or if it
   * declines, ends or freezes.
   */
  public Optional<Parcel> ask(Parcel request) {
    List<String> words = new ArrayList<>(List.of(fingerprint));
    words.addAll(request.words());
    try {
      for (Path socket : SocketFolder.sockets(label(fingerprint) + SUFFIX)) {
        Optional<SocketChannel> open = SocketFolder.connect(socket);
        if (open.isPresent()) {
          try (SocketChannel channel = open.get();
              RelayConnection host = new RelayConnection(channel)) {
            host.send(new Parcel(words, request.data()));
            return Optional.of(host.receive());
          }
        }
      }
    } catch (IOException e) {
      // The caller does the work itself, and reports what is wrong with the folder.
    }
    return Optional.empty();
  }
}
