package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Begin;
import vmft.channel.Message.Snapshot;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.RemoteDisk.Use;
import vmft.engine.StopReason;
import vmft.protocol.ReplicaState;
import vmft.replica.Input;
import vmft.replica.Milestone;

/** Bugs of a backup with a disk of its own. They do not affect pairs that share a disk. */
final class SeparateDiskBugs {

  private SeparateDiskBugs() {}

  /** Changes what the backup does with its own disk. */
  private abstract static class BackupDiskBug implements PlantedBug {
    private SimHost host;
    private SimPorts ports;
    private boolean separate;

    @Override
    public final SimPorts ports(SimHost itsHost, SimRandom random) {
      if (itsHost.role == Role.PRIMARY) {
        return new SimPorts(itsHost, random);
      }
      host = itsHost;
      ports = new SimPorts(itsHost, random);
      return new SimPorts(itsHost, random) {
        @Override
        public void submit(DiskRequest request) {
          if (separate) {
            BackupDiskBug.this.submit(request);
          } else {
            super.submit(request);
          }
        }

        @Override
        public void showTerm(Term term) {
          super.showTerm(term);
          goesLive();
        }
      };
    }

    @Override
    public final SimMachine machine(Role role, SimMachine.Parts parts) {
      separate = parts.disk() != null && parts.disk().use() == Use.SEPARATE;
      return role == Role.BACKUP && separate ? machine(parts) : new SimMachine(parts);
    }

    SimMachine machine(SimMachine.Parts parts) {
      return new SimMachine(parts);
    }

    void submit(DiskRequest request) {
      ports.submit(request);
    }

    void goesLive() {}

    final SimHost host() {
      return host;
    }
  }

  /** Sends requests as soon as the guest makes them, newest first, even if they overlap. */
  static PlantedBug reordersOverlappingRequests() {
    return new BackupDiskBug() {
      private final Set<Long> sent = new HashSet<>();

      @Override
      SimMachine machine(SimMachine.Parts parts) {
        return new SimMachine(parts) {
          private long seen;

          @Override
          public StopReason run(long limit) {
            StopReason reason = super.run(limit);
            List<DiskRequest> fresh = new ArrayList<>(diskRequests());
            fresh.removeIf(request -> request.number() < seen);
            seen = diskRequestsMade();
            Collections.reverse(fresh);
            fresh.forEach(request -> sendNow(request));
            return reason;
          }
        };
      }

      private void sendNow(DiskRequest request) {
        sent.add(request.number());
        super.submit(request);
      }

      @Override
      void submit(DiskRequest request) {
        if (!sent.remove(request.number())) {
          super.submit(request);
        }
      }
    };
  }

  /** Treats every write as complete once it is sent. */
  static PlantedBug doesNotAwaitBackupDisk() {
    return new BackupDiskBug() {
      @Override
      void submit(DiskRequest request) {
        super.submit(request);
        if (request.operation() != Operation.READ) {
          Input early = new Input.DiskAnswered(DiskAnswer.done(request.number()));
          BrokenRules.inject(host(), () -> host().depositInput(early));
        }
      }
    };
  }

  /**
   * Returns a bug in which the new primary waits for answers that the disk gave before the
   * takeover.
   */
  static PlantedBug forgetsDiskAnswersAtTakeover() {
    return new BackupDiskBug() {
      private boolean forgets;

      @Override
      void goesLive() {
        forgets = true;
      }

      @Override
      SimMachine machine(SimMachine.Parts parts) {
        return new SimMachine(parts) {
          @Override
          public List<DiskRequest> diskRequests() {
            return forgets ? List.of() : super.diskRequests();
          }

          @Override
          public boolean waiting() {
            forgets = false; // the guest's first turn has begun
            return super.waiting();
          }
        };
      }
    };
  }

  /** A new backup counts before it has copied the disk. */
  static PlantedBug doesNotAwaitCopyOfDisk() {
    return new BackupDiskBug() {
      private int backups;

      // The live replica dies as soon as it counts on the second backup.
      @Override
      public Message received(Role to, Message message) {
        if (message instanceof Begin && to == Role.BACKUP && ++backups == 2) {
          host().world.time.after(MILLISECOND, () -> host().world.kill(Role.PRIMARY, true));
        }
        return message;
      }

      @Override
      void submit(DiskRequest request) {
        super.submit(request);
        if (request.number() < 0) {
          Input early = new Input.DiskAnswered(DiskAnswer.done(request.number()));
          BrokenRules.inject(host(), () -> host().depositInput(early));
        }
      }
    };
  }

  /**
   * The live replica's disk server loses power as soon as a new backup has to copy the disk.
   *
   * @param completeView false for the bug: the copy may lack writes that the live replica repeats
   */
  static PlantedBug diskLosesPowerDuringJoin(boolean completeView) {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        SimDiskServer disk = host.world.disk(host.role);
        return new SimPorts(host, random) {
          @Override
          public void send(ReplicaId channel, Message message) {
            super.send(channel, message);
            if (message instanceof Snapshot && disk != null && disk.mayLosePower()) {
              host.world.time.after(0, disk::losePower);
              host.world.time.after(MILLISECOND, disk::start);
            }
          }
        };
      }

      @Override
      public boolean diskKeeps(DiskGuarantee guarantee) {
        return completeView || guarantee != DiskGuarantee.COMPLETE_VIEW;
      }
    };
  }

  /** Outputs wait only until the backup has received their log, as with a shared disk. */
  static PlantedBug outputsIgnoreFlushOfBackup() {
    return new PlantedBug() {
      private boolean separate;

      @Override
      public SimMachine machine(Role role, SimMachine.Parts parts) {
        separate = parts.disk() != null && parts.disk().use() == Use.SEPARATE;
        return new SimMachine(parts);
      }

      @Override
      public Message received(Role to, Message message) {
        return separate && message instanceof Acknowledgement ack
            ? new Acknowledgement(
                ack.receivedEnd(), Long.MAX_VALUE - 1, ack.networkConnected(), ack.obstacle())
            : message;
      }
    };
  }

  /** A new backup calls its disk current as soon as it protects the machine. */
  static PlantedBug diskIsCurrentAtBegin() {
    return new PlantedBug() {
      @Override
      public SimPorts ports(SimHost host, SimRandom random) {
        return new SimPorts(host, random) {
          @Override
          public void milestone(Milestone milestone) {
            super.milestone(milestone);
            if (milestone.facts() != null && milestone.facts().to() == ReplicaState.BACKUP) {
              onDiskCurrent(0);
            }
          }
        };
      }
    };
  }

  static PlantedBug doesNotRepeatFailedRequests() {
    return new BackupDiskBug() {
      private final Set<Long> sent = new HashSet<>();

      @Override
      void submit(DiskRequest request) {
        if (sent.add(request.number())) {
          super.submit(request);
        }
      }
    };
  }

  static PlantedBug backupDiskNeverAnswers() {
    return new BackupDiskBug() {
      // Passes on only the first request, without which the machine would not start.
      @Override
      void submit(DiskRequest request) {
        if (request.number() < 0) {
          super.submit(request);
        }
      }
    };
  }
}
