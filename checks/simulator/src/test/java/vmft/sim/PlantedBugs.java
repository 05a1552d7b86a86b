package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.RemoteDisk.Use;
import vmft.engine.StopReason;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.replay.Output;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.sim.PlantedBug.DiskGuarantee;
import vmft.sim.SimStorage.BlockContent;

/** Bugs for the checkers to find. Each changes one behaviour of otherwise correct replicas. */
final class PlantedBugs {
  private PlantedBugs() {}

  static PlantedBug replaysPastHorizon() {
    return new PlantedBug() {
      @Override
      public SimMachine machine(Role role, SimMachine.Parts parts) {
        return role == Role.PRIMARY
            ? new SimMachine(parts)
            : new SimMachine(parts) {
              @Override
              public StopReason run(long limit) {
                return super.run(limit == Long.MAX_VALUE ? limit : limit + 20);
              }
            };
      }
    };
  }

  /** The backup assumes that the primary has released every logged output. */
  static PlantedBug forgetsUnreleasedOutputs() {
    return new PlantedBug() {
      @Override
      public Message received(Role to, Message message) {
        return message instanceof Batch batch
            ? new Batch(
                batch.first(),
                batch.entryCount(),
                batch.entries(),
                batch.horizon(),
                batch.end(),
                batch.guestTicks())
            : message;
      }
    };
  }

  /** The arbiter tells its winner that it has lost if the winner asks again. */
  static PlantedBug retriedClaimLoses() {
    return new PlantedBug() {
      @Override
      public boolean retriedClaimWins() {
        return false;
      }
    };
  }

  /** Acknowledgements go on after the backup has closed the channel. */
  static PlantedBug acknowledgesAfterClosing() {
    return new PlantedBug() {
      private boolean closed;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void closeChannel(ReplicaId channel, String reason) {
            closed |= host.role == Role.BACKUP;
            super.closeChannel(channel, reason);
          }

          @Override
          public void send(ReplicaId channel, Message message) {
            super.send(channel, message);
            if (closed && host.role == Role.PRIMARY && message instanceof Batch batch) {
              Message late = new Acknowledgement(batch.end(), 0, true);
              BrokenRules.inject(host, () -> host.depositMessage(host.channel(), late, () -> {}));
            }
          }
        };
      }
    };
  }

  /** Backpressure is ignored: the backup reads although its buffer is full. */
  static PlantedBug readsWithFullBuffer() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void readChannel(boolean enabled) {
            super.readChannel(true);
          }

          @Override
          public boolean channelWritable(ReplicaId channel) {
            return true;
          }
        };
      }
    };
  }

  /** The primary sends disk writes as soon as the guest makes them. */
  static PlantedBug diskWritesIgnoreOutputRule() {
    return new PlantedBug() {
      private SimPorts primary;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        SimPorts ports = new SimPorts(host, random);
        primary = host.role == Role.PRIMARY ? ports : primary;
        return ports;
      }

      @Override
      public SimMachine machine(Role role, SimMachine.Parts parts) {
        return role == Role.BACKUP
            ? new SimMachine(parts)
            : new SimMachine(parts) {
              @Override
              public List<Output> takeOutputs() {
                List<Output> outputs = super.takeOutputs();
                outputs.stream()
                    .filter(output -> output.kind() == OutputKind.DISK)
                    .forEach(output -> primary.submit(DiskRequest.parse(output.data())));
                return outputs;
              }
            };
      }
    };
  }

  /** After a takeover the new primary does not repeat what the old one had sent to the disk. */
  static PlantedBug forgetsDiskRequestsAtTakeover() {
    return new PlantedBug() {
      private final Set<Long> sentByPrimary = new HashSet<>();
      private boolean takenOver;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void submit(DiskRequest request) {
            if (host.role == Role.PRIMARY) {
              sentByPrimary.add(request.number());
            }
            boolean read = request.operation() == Operation.READ;
            if (!takenOver || read || !sentByPrimary.contains(request.number())) {
              super.submit(request);
            }
          }

          @Override
          public void openDisk(Term term) {
            takenOver = host.role == Role.BACKUP;
            super.openDisk(term);
          }
        };
      }
    };
  }

  static PlantedBug diskBreaks(DiskGuarantee broken) {
    return new PlantedBug() {
      @Override
      public boolean diskKeeps(DiskGuarantee guarantee) {
        return guarantee != broken;
      }
    };
  }

  /** The backup goes live before the disk has confirmed the opening. */
  static PlantedBug doesNotAwaitDisk() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void openDisk(Term term) {
            super.openDisk(term);
            BrokenRules.inject(host, () -> host.deposit((to, now) -> to.onDiskOpened(now)));
          }
        };
      }
    };
  }

  /**
   * The disk server loses power, and before it returns, an operator hands the machine over.
   *
   * @param flushes false for the bug: the primary leaves before the disk keeps its writes
   */
  static PlantedBug handOverWithoutDiskServer(boolean flushes) {
    return new PlantedBug() {
      private boolean done;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        SimWorld world = host.world;
        boolean losesPower =
            world.hasDisk()
                && world.diskUse() == Use.SHARED
                && world.disk(host.role).mayLosePower();
        if (host.role == Role.PRIMARY && losesPower && !done) {
          done = true;
          SimDiskServer disk = world.disk(host.role);
          world.time.at(60 * MILLISECOND, disk::losePower);
          world.time.at(80 * MILLISECOND, () -> host.depositPlannedChange(LiveReplica::handOver));
          world.time.at(120 * MILLISECOND, disk::start);
        }
        return new SimPorts(host, random) {
          @Override
          public void submit(DiskRequest request) {
            if (flushes || request.number() >= 0) {
              super.submit(request);
            } else {
              DiskAnswer answer = new DiskAnswer(request.number(), true, new byte[0]);
              BrokenRules.inject(host, () -> host.depositInput(new Input.DiskAnswered(answer)));
            }
          }
        };
      }
    };
  }

  /** Every 16th disk request completes twice. */
  static PlantedBug completesDiskRequestTwice() {
    return new PlantedBug() {
      @Override
      public SimMachine machine(Role role, SimMachine.Parts parts) {
        return new SimMachine(parts) {
          @Override
          public void apply(LogEntry.Event event) {
            super.apply(event);
            if (event instanceof LogEntry.DiskDone done && done.request() % 16 == 15) {
              super.apply(event);
            }
          }
        };
      }
    };
  }

  /** The backup reads the shared disk while it replays, instead of taking the data from the log. */
  static PlantedBug backupReadsDiskDuringReplay() {
    return new PlantedBug() {
      private SimWorld world;

      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        world = host.world;
        return new SimPorts(host, random);
      }

      @Override
      public SimMachine machine(Role role, SimMachine.Parts parts) {
        return role == Role.PRIMARY
            ? new SimMachine(parts)
            : new SimMachine(parts) {
              @Override
              public void apply(LogEntry.Event event) {
                super.apply(event instanceof LogEntry.DiskData data ? readAgain(data) : event);
              }

              private LogEntry.DiskData readAgain(LogEntry.DiskData data) {
                DiskRequest request =
                    diskRequests().stream()
                        .filter(it -> it.number() == data.request())
                        .findFirst()
                        .orElseThrow();
                long start = request.offset() + data.offset();
                return new LogEntry.DiskData(
                    data.count(),
                    data.request(),
                    data.offset(),
                    readDisk(start, data.bytes().length));
              }
            };
      }

      private byte[] readDisk(long offset, int length) {
        ByteBuffer data = ByteBuffer.allocate(length);
        int first = (int) (offset / BlockContent.BYTES);
        for (int i = 0; i < length / BlockContent.BYTES; i++) {
          world.disk(Role.BACKUP).storage().read(first + i).put(data);
        }
        return data.array();
      }
    };
  }

  /**
   * A fault, not a bug: it kills a host just before its n-th step. Steps are the actions of the
   * replica, and the stages of its disk requests in the guest, at the server and on the way back.
   */
  static final class KillAtStep implements PlantedBug {
    private final Role victim;
    private final int step;
    private SimHost host;
    private int steps;

    KillAtStep(Role victim, int step) {
      this.victim = victim;
      this.step = step;
    }

    /** Number of steps so far. */
    int steps() {
      return steps;
    }

    private void step() {
      steps++;
      if (steps == step) {
        host.act(() -> host.world.kill(victim, true));
      }
    }

    @Override
    public void diskStep(Role role) {
      if (role == victim) {
        step();
      }
    }

    @Override
    public SimMachine machine(Role role, SimMachine.Parts parts) {
      return role != victim
          ? new SimMachine(parts)
          : new SimMachine(parts) {
            @Override
            public void apply(LogEntry.Event event) {
              if (event instanceof LogEntry.DiskDone) {
                step();
              }
              super.apply(event);
            }

            @Override
            public StopReason run(long limit) {
              long before = diskRequestsMade();
              StopReason reason = super.run(limit);
              if (diskRequestsMade() > before) {
                step();
              }
              return reason;
            }
          };
    }

    @Override
    public SimPorts ports(SimHost itsHost, SimRandom random) {
      if (itsHost.role != victim) {
        return new SimPorts(itsHost, random);
      }
      host = itsHost;
      return new SimPorts(host, random) {
        @Override
        public void openDisk(Term term) {
          step();
          super.openDisk(term);
        }

        @Override
        public void submit(DiskRequest request) {
          step();
          super.submit(request);
        }

        @Override
        public void send(ReplicaId channel, Message message) {
          step();
          super.send(channel, message);
        }

        @Override
        public void transmit(Output output) {
          step();
          super.transmit(output);
        }

        @Override
        public void closeChannel(ReplicaId channel, String reason) {
          step();
          super.closeChannel(channel, reason);
        }
      };
    }
  }
}
