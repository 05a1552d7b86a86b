package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Begin;
import vmft.channel.Message.HandOver;
import vmft.channel.Message.Join;
import vmft.channel.Message.SnapshotPart;
import vmft.channel.ReplicaId;
import vmft.core.ByteRange;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry.OutputKind;
import vmft.protocol.Action;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replica.LiveReplica;

/** Bugs and faults around changes of a running pair: a new backup joins, the primary hands over. */
final class JoinBugs {

  private JoinBugs() {}

  /**
   * A new backup believes that it protects the machine as soon as it has the state. The connection
   * breaks right then, so that both replicas are on their own.
   */
  static PlantedBug claimsBeforeBegin() {
    return new PlantedBug() {
      private final SimHost[] hosts = new SimHost[Role.values().length];
      private boolean restored;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        hosts[host.role.ordinal()] = host;
        return new SimPorts(host, random);
      }

      @Override
      public Message received(Role to, Message message) {
        SimHost joiner = hosts[to.ordinal()];
        if (message instanceof Message.Snapshot) {
          restored = false;
        } else if (message instanceof SnapshotPart part) {
          restored = SimSnapshots.isLast(part.data());
        } else if (message instanceof Batch batch && restored) {
          restored = false;
          Message early = new Begin(batch.end());
          BrokenRules.inject(
              joiner,
              () -> {
                joiner.depositMessage(joiner.channel(), early, () -> {});
                joiner.world.cutChannel();
              });
        }
        return message;
      }
    };
  }

  /** Once a new backup protects the machine, its primary does not wait for acknowledgements. */
  static PlantedBug newBackupIsNotAwaited() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          private boolean begun;

          @Override
          public void send(ReplicaId channel, Message message) {
            super.send(channel, message);
            begun |= message instanceof Begin;
            if (begun && message instanceof Batch batch) {
              Message early = new Acknowledgement(batch.end(), 0, true);
              BrokenRules.inject(host, () -> host.depositMessage(host.channel(), early, () -> {}));
            }
          }
        };
      }
    };
  }

  /** A newer release copies a separate disk only once, although the guest writes on. */
  static PlantedBug upgradeMissesChangesOfDisk() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void copyDiskAgain(List<ByteRange> ranges, DiskRequest flush) {
            submit(flush);
          }
        };
      }
    };
  }

  /** Replicas claim the second term again and again. */
  static PlantedBug replicasShareATerm() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void claimTerm(Action.ClaimTerm claim) {
            super.claimTerm(
                new Action.ClaimTerm(
                    new Term(claim.term().machine(), 2), claim.heir(), claim.probeFirst()));
          }
        };
      }
    };
  }

  /** A primary that hands the machine over transmits all that it still holds. */
  static PlantedBug transmitsAfterHandingOver() {
    return new PlantedBug() {
      private final Set<Output> held = new LinkedHashSet<>();

      @Override
      public SimMachine machine(Role role, SimMachine.Parts parts) {
        return role == Role.BACKUP
            ? new SimMachine(parts)
            : new SimMachine(parts) {
              @Override
              public List<Output> takeOutputs() {
                List<Output> outputs = super.takeOutputs();
                outputs.stream().filter(it -> it.kind() != OutputKind.DISK).forEach(held::add);
                return outputs;
              }
            };
      }

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void transmit(Output output) {
            held.remove(output);
            super.transmit(output);
          }

          @Override
          public void send(ReplicaId channel, Message message) {
            super.send(channel, message);
            if (message instanceof HandOver && host.role == Role.PRIMARY) {
              held.forEach(super::transmit);
            }
          }
        };
      }
    };
  }

  /** Returns a fault, not a bug: the first snapshot cannot be read to its end. */
  static PlantedBug firstSnapshotIsUnreadable() {
    return new PlantedBug() {
      private boolean failed;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public MachineSnapshot readAhead(MachineSnapshot snapshot) {
            return new MachineSnapshot() {
              private int parts;

              @Override
              public byte[] nextPart() {
                if (!failed && parts++ == 1) {
                  failed = true;
                  throw new IllegalStateException("unreadable");
                }
                return snapshot.nextPart();
              }

              @Override
              public void close() {
                snapshot.close();
              }
            };
          }
        };
      }
    };
  }

  /** A change of a running pair, from its first message to its last one. */
  enum Change {
    /** The first backup dies and another one joins. */
    JOIN(Join.class, Begin.class) {
      @Override
      void begin(SimHost backup) {
        backup.world.kill(Role.BACKUP, true);
      }
    },
    HAND_OVER(HandOver.class, HandOver.class) {
      @Override
      void begin(SimHost backup) {
        backup.world.host(Role.PRIMARY).depositPlannedChange(LiveReplica::handOver);
      }
    };

    private final Class<? extends Message> first;
    private final Class<? extends Message> last;

    Change(Class<? extends Message> first, Class<? extends Message> last) {
      this.first = first;
      this.last = last;
    }

    abstract void begin(SimHost backup);
  }

  /**
   * A fault, not a bug: one of the two replicas dies at the n-th step of a change. Steps are the
   * actions of both replicas, from the first message of the change until shortly after the last.
   */
  static final class KillDuringChange implements PlantedBug {
    private static final int STEPS_AFTERWARDS = 40;

    private final Change change;
    private final Role victim;
    private final int fatalStep;
    private boolean scheduled;
    private boolean changing;
    private int steps;
    private int stepsLeft = Integer.MAX_VALUE;

    /**
     * @param victim {@link Role#PRIMARY}, which is live when the change begins, or the other one
     */
    KillDuringChange(Change change, Role victim, int fatalStep) {
      this.change = change;
      this.victim = victim;
      this.fatalStep = fatalStep;
    }

    /** Number of steps so far. */
    int steps() {
      return steps;
    }

    private void step(SimHost host) {
      if (changing && stepsLeft > 0) {
        stepsLeft--;
        steps++;
        if (steps == fatalStep) {
          host.act(() -> host.world.kill(victim, true));
        }
      }
    }

    @Override
    public SimPorts ports(SimHost host, SimRandom random) {
      if (host.role == Role.BACKUP && !scheduled) {
        scheduled = true;
        host.world.time.at(150 * MILLISECOND, () -> change.begin(host));
      }
      return new SimPorts(host, random) {
        @Override
        public void send(ReplicaId channel, Message message) {
          changing |= change.first.isInstance(message);
          step(host);
          if (changing && change.last.isInstance(message)) {
            stepsLeft = Math.min(stepsLeft, STEPS_AFTERWARDS);
          }
          super.send(channel, message);
        }

        @Override
        public void transmit(Output output) {
          step(host);
          super.transmit(output);
        }

        @Override
        public void showTerm(Term term) {
          step(host);
          super.showTerm(term);
        }
      };
    }
  }
}
