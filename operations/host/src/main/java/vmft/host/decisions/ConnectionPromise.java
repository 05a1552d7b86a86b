package vmft.host.decisions;

import java.util.Optional;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;

/** Which open connections of a protected machine outlive the loss of a host. */
public enum ConnectionPromise {
  SURVIVE_ANY_HOST("while it is protected, its connections survive the loss of any one host"),
  NEED_THEIR_HOST(
      "a connection breaks with the host that its client has chosen; with --address, none does"),
  NEED_THE_SWITCH("its connections depend on the host of its switch");

  private final String sentence;

  ConnectionPromise(String sentence) {
    this.sentence = sentence;
  }

  /** Returns the promise of a blueprint, or empty for a machine without a network. */
  public static Optional<ConnectionPromise> of(Blueprint blueprint) {
    if (blueprint.usesGateways()) {
      return Optional.of(NEED_THEIR_HOST);
    }
    if (blueprint.sharesCard() || blueprint.get(Setting.BRIDGE).isPresent()) {
      return Optional.of(SURVIVE_ANY_HOST);
    }
    return blueprint.get(Setting.SWITCH).map(it -> NEED_THE_SWITCH);
  }

  public String sentence() {
    return sentence;
  }
}
