package vmft.tas.raft;

import vmft.core.FreePorts;

/** Groups of three replicas on free ports of 127.0.0.1. */
final class LocalGroups {
  private LocalGroups() {}

  static ArbiterGroup next() {
    return ArbiterGroup.parse(
        "t1=127.0.0.1:%d,t2=127.0.0.1:%d,t3=127.0.0.1:%d"
            .formatted(FreePorts.next(), FreePorts.next(), FreePorts.next()));
  }
}
