package vmft.protocol;

import static vmft.protocol.ReplicaState.PAIRING;

import java.util.List;
import vmft.channel.Message;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Welcome;
import vmft.log.MachineIdentity;

/** Expects a primary's {@link Hello}. */
abstract sealed class Unpaired extends FollowerState permits Waiting, Asking {
  Unpaired(FollowerProtocol follower) {
    super(follower, PAIRING);
  }

  @Override
  void onMessage(Message message, long now) {
    if (message instanceof Hello hello) {
      onHello(hello, now);
    } else {
      refuse("expected Hello, found " + message.getClass().getSimpleName());
    }
  }

  private void onHello(Hello hello, long now) {
    follower.takesOver =
        this instanceof Asking
            && hello.takesOver()
            && follower.own.machineVersion() > hello.identity().machineVersion();
    MachineIdentity machine =
        follower.takesOver ? hello.identity().continuedBy(follower.own) : hello.identity();
    List<String> differences = follower.own.differencesFrom(machine);
    if (!shared.arbiter().names(hello.arbiter())) {
      differences.add(
          "arbiter: primary has '%s', backup has '%s'"
              .formatted(hello.arbiter(), shared.arbiter().servers()));
    }
    if (!differences.isEmpty()) {
      refuse(String.join("; ", differences));
    } else {
      accept(machine, hello, now);
    }
  }

  private void accept(MachineIdentity machine, Hello hello, long now) {
    follower.identity = machine;
    shared.patience().with(hello.sender()).onSilence(hello.longestSilence(), now);
    shared.patience().capAt(hello.silenceCap());
    Partner primary = follower.follow(hello.sender());
    primary.setJoining(true);
    follower.newestTicksAt = now;
    follower.act(new Action.Send(new Welcome(shared.patience().cap(), true)));
    follower.enter(new Joining(follower, primary, now), "receives the machine's state");
  }

  abstract void refuse(String reason);
}
