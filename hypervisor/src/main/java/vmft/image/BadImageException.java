package vmft.image;

/** A guest or disk image is unusable. The message is one line for the user. */
public final class BadImageException extends Exception {
  private BadImageException(String message) {
    super(message);
  }

  /**
   * @param name of the guest image, as the user gave it
   * @param problem what was expected, what was found, what to do
   */
  public BadImageException(String name, String problem) {
    this("guest image " + name + ": " + problem);
  }

  static BadImageException ofDisk(Object name, String problem) {
    return new BadImageException("disk " + name + ": " + problem);
  }
}
