package vmft.device.virtio;

/** A virtqueue violates the specification. */
final class MalformedQueueException extends Exception {
  MalformedQueueException(String format, Object... values) {
    super(String.format(format, values));
  }
}
