package vmft.store;

/** A store cannot be written or read. The message is one line. */
public final class StoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public StoreException(String message) {
    super(message);
  }

  public StoreException(String message, Throwable cause) {
    super(message, cause);
  }

  static StoreException damaged(String file, String problem) {
    return new StoreException("%s is damaged: %s".formatted(file, problem));
  }
}
