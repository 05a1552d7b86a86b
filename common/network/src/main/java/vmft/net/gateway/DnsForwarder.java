package vmft.net.gateway;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.net.Flow;
import vmft.packet.Ipv4Packet;

/** Answers the guest's name lookups over UDP, with the first server of the host that works. */
final class DnsForwarder {
  /**
   * The most lookups at a time, which is far more than a guest has under way. It repeats those that
   * are dropped.
   */
  private static final int MAX_LOOKUPS = 512;

  /** How long the last server may take. The guest has asked again by then. */
  private static final long TIMEOUT_MILLIS = 5_000;

  private final Poller poller;
  private final GuestLink guest;
  private final NameServers servers;
  private int lookups;

  DnsForwarder(Poller poller, GuestLink guest, NameServers servers) {
    this.poller = poller;
    this.guest = guest;
    this.servers = servers;
  }

  void fromGuest(Flow flow, byte[] bytes) {
    if (bytes.length >= DnsQuery.HEADER_BYTES && lookups < MAX_LOOKUPS) {
      DnsQuery query = new DnsQuery(bytes);
      search(flow, query, query.inDomains(servers.searchDomains()).iterator());
    }
  }

  /** The guest does not know the host's search domains, so they are tried here. */
  private void search(Flow flow, DnsQuery query, Iterator<DnsQuery> longerNames) {
    Consumer<byte[]> toGuest = answer -> guest.sendDatagram(flow, answer);
    if (longerNames.hasNext()) {
      Runnable next = () -> search(flow, query, longerNames);
      new Lookup(longerNames.next(), answer -> query.adopt(answer).ifPresentOrElse(toGuest, next))
          .askNext();
    } else {
      new Lookup(query, toGuest).askNext();
    }
  }

  /** Asks one server after the other, and keeps listening to the slow ones. */
  private final class Lookup {
    private final DnsQuery query;
    private final Consumer<byte[]> done;
    private final Iterator<InetSocketAddress> unasked = servers.addresses().iterator();
    private final List<NativeSocket> waiting = new ArrayList<>();

    /** What the guest gets if no server does better. */
    private byte[] failure;

    Lookup(DnsQuery query, Consumer<byte[]> done) {
      this.query = query;
      this.done = done;
      failure = query.serverFailure();
      lookups++;
    }

    void askNext() {
      if (!unasked.hasNext()) {
        if (waiting.isEmpty()) {
          finish(failure);
        }
        return;
      }
      InetSocketAddress server = unasked.next();
      try {
        NativeSocket socket = NativeSocket.open(poller, server, Ipv4Packet.UDP).connect(server);
        waiting.add(socket);
        socket.send(query.bytes());
        socket.watch(Poller.READABLE, ready -> onAnswer(server, socket));
        poller.after(NameServers.PATIENCE_MILLIS, () -> onSlow(server, socket));
      } catch (IOException e) {
        askNext();
      }
    }

    private void onSlow(InetSocketAddress server, NativeSocket socket) {
      if (socket.isOpen()) {
        servers.onFailure(server);
        poller.after(TIMEOUT_MILLIS, () -> giveUp(socket));
        askNext();
      }
    }

    private void onAnswer(InetSocketAddress server, NativeSocket socket) {
      try {
        Optional<byte[]> answer =
            socket.receive().map(MessageBuffer.Message::data).filter(query::isAnsweredBy);
        if (answer.filter(DnsQuery::isFinal).isPresent()) {
          servers.onAnswer(server);
          finish(answer.get());
        } else if (answer.isPresent()) {
          failure = answer.get();
          giveUp(socket);
        }
      } catch (IOException e) {
        giveUp(socket);
      }
    }

    private void giveUp(NativeSocket socket) {
      if (waiting.remove(socket)) {
        socket.close();
        askNext();
      }
    }

    private void finish(byte[] answer) {
      waiting.forEach(NativeSocket::close);
      waiting.clear();
      lookups--;
      done.accept(answer);
    }
  }
}
