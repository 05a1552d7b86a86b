package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.ReplicaId;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.engine.Answers;
import vmft.engine.GuestClock;
import vmft.engine.StopReason;
import vmft.log.LogEntry;
import vmft.protocol.Action;
import vmft.replay.Output;
import vmft.replica.Input;
import vmft.tas.TestAndSet.Verdict;

/** Breaks single rules of the protocol, outside of correct replicas. */
final class BrokenRules {
  private BrokenRules() {}

  /** Feeds something to a replica's host that did not come from the world. */
  static void inject(SimHost host, Runnable deposit) {
    host.world.time.after(10 * MICROSECOND, deposit);
  }

  /** The primary treats every batch as acknowledged once it is sent. */
  static PlantedBug outputsIgnoreAcknowledgements() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void send(ReplicaId channel, Message message) {
            super.send(channel, message);
            if (message instanceof Batch batch) {
              acknowledge(host, batch);
            }
          }
        };
      }
    };
  }

  private static void acknowledge(SimHost primary, Batch batch) {
    Message early = new Acknowledgement(batch.end(), 0, true);
    inject(primary, () -> primary.depositMessage(primary.channel(), early, () -> {}));
  }

  /** A replica that wants the next term assumes that it has won, without asking the arbiter. */
  static PlantedBug goesLiveWithoutArbiter() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void claimTerm(Action.ClaimTerm claim) {
            inject(host, () -> host.depositVerdict(Verdict.WON));
          }
        };
      }
    };
  }

  /** The backup acknowledges the log at once, but forgets what it has not replayed yet. */
  static PlantedBug goesLiveBeforeReplayEnds() {
    return new PlantedBug() {
      private SimHost primary;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        primary = host.role == Role.PRIMARY ? host : primary;
        return new SimPorts(host, random);
      }

      @Override
      public long backlog(Role to) {
        return to == Role.BACKUP ? 5 * MILLISECOND : 0;
      }

      @Override
      public Message received(Role to, Message message) {
        if (message instanceof Batch batch) {
          acknowledge(primary, batch);
        }
        return message;
      }
    };
  }

  static PlantedBug clientsTakeRepeats() {
    return new PlantedBug() {
      @Override
      public boolean clientsDiscardRepeats() {
        return false;
      }
    };
  }

  /**
   * Returns a bug in which, after a takeover, the backup assumes that the disk has done all that
   * the primary sent to it.
   */
  static PlantedBug diskRequestsAreNotReissued() {
    return new PlantedBug() {
      private final Set<Long> sentByPrimary = new HashSet<>();

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void submit(DiskRequest request) {
            boolean write = request.operation() == Operation.WRITE;
            if (host.role == Role.PRIMARY) {
              sentByPrimary.add(request.number());
            }
            if (host.role == Role.BACKUP && write && sentByPrimary.contains(request.number())) {
              DiskAnswer done = new DiskAnswer(request.number(), true, new byte[0]);
              inject(host, () -> host.depositInput(new Input.DiskAnswered(done)));
            } else {
              super.submit(request);
            }
          }
        };
      }
    };
  }

  /** Random numbers are missing from the log, so the backup's guest draws others. */
  static PlantedBug backupDrawsOwnNumbers() {
    return new UncheckedReplay() {
      @Override
      SimMachine backup(SimMachine.Parts parts) {
        return new Backup(parts) {
          @Override
          public boolean offerAnswer(Answers.Kind kind, long count, long value) {
            boolean seed = kind == Answers.Kind.SEED;
            return super.offerAnswer(kind, count, seed ? SimRandom.mix(value) & 0xffff : value);
          }
        };
      }
    };
  }

  /** Packets get into the backup's memory while its guest runs, and so some instructions late. */
  static PlantedBug backupCopiesPacketsLate() {
    return new UncheckedReplay() {
      @Override
      SimMachine backup(SimMachine.Parts parts) {
        return new Backup(parts) {
          private final Deque<byte[]> underWay = new ArrayDeque<>();

          @Override
          public void apply(LogEntry.Event event) {
            if (event instanceof LogEntry.FrameReceived received) {
              underWay.add(received.frame());
            } else {
              super.apply(event);
            }
          }

          @Override
          public StopReason run(long limit) {
            if (!underWay.isEmpty() && count() < limit) {
              super.run(count() + 1);
              super.apply(new LogEntry.FrameReceived(count(), underWay.remove()));
            }
            return super.run(limit);
          }
        };
      }
    };
  }

  /**
   * A backup whose guest may differ from the primary's. A real one compares outputs with the log,
   * and halts. The paper's does not, and neither does this one: it sees those of the primary.
   */
  private abstract static class UncheckedReplay implements PlantedBug {
    private final Deque<Output> ofPrimary = new ArrayDeque<>();

    abstract SimMachine backup(SimMachine.Parts parts);

    @Override
    public final SimMachine machine(Role role, SimMachine.Parts parts) {
      return role == Role.BACKUP
          ? backup(parts)
          : new SimMachine(parts) {
            @Override
            public List<Output> takeOutputs() {
              List<Output> outputs = super.takeOutputs();
              ofPrimary.addAll(outputs);
              return outputs;
            }
          };
    }

    class Backup extends SimMachine {
      private boolean live;

      Backup(SimMachine.Parts parts) {
        super(parts);
      }

      @Override
      public void answerLive(GuestClock clock) {
        live = true;
        super.answerLive(clock);
      }

      @Override
      public List<Output> takeOutputs() {
        List<Output> outputs = super.takeOutputs();
        if (live) {
          return outputs;
        }
        List<Output> logged = new ArrayList<>();
        while (!ofPrimary.isEmpty() && ofPrimary.peek().count() <= count()) {
          logged.add(ofPrimary.remove());
        }
        return logged;
      }
    }
  }
}
