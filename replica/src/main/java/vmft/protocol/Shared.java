package vmft.protocol;

/**
 * What outlives a takeover: both halves of one replica's protocol use the same instance.
 *
 * @param outputs those that may not have left yet
 * @param patience what the replica has learnt about these hosts and their network
 */
record Shared(
    Lifecycle lifecycle,
    ProtocolSettings settings,
    Arbiter arbiter,
    OutputRule outputs,
    PatienceByHost patience) {
  Shared(Lifecycle lifecycle, ProtocolSettings settings) {
    this(
        lifecycle,
        settings,
        new Arbiter(settings),
        new OutputRule(),
        new PatienceByHost(settings.silence()));
  }
}
