package vmft.channel.netty;

import java.io.IOException;
import java.io.InputStream;

/** What a replica tells other hosts that are no partners. */
@FunctionalInterface
public interface Responder {
  Responder NONE =
      subject -> {
        throw new IOException("this replica answers no questions");
      };

  /**
   * Answers a question. Called on threads that may block.
   *
   * @param subject of the {@link vmft.channel.Message.Question}
   * @throws IOException with one line for the other host if there is no answer
   */
  InputStream to(String subject) throws IOException;
}
