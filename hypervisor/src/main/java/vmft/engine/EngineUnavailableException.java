package vmft.engine;

/** The engine cannot run on this host. The message is one line and tells the user what to do. */
public final class EngineUnavailableException extends RuntimeException {
  public EngineUnavailableException(String message) {
    super(message);
  }
}
