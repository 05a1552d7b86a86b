package vmft.net.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import org.junit.jupiter.api.Test;
import vmft.testing.HostileInput;

class LengthPrefixCodecTest {
  private static final int MIN = 14;
  private static final int MAX = 100;

  /** The stream of a switch or a console. */
  @Test
  void hostileStreamYieldsMessagesWithinTheLimits() {
    byte[] stream = new byte[4 + MIN + 4 + MAX];
    stream[3] = MIN;
    stream[4 + MIN + 3] = MAX;
    HostileInput.from(stream)
        .refusedWith(DecoderException.class)
        .feedTo(bytes -> {
          EmbeddedChannel channel = new EmbeddedChannel(new LengthPrefixCodec(MIN, MAX));
          ByteBuf in = Unpooled.wrappedBuffer(bytes);
          channel.writeInbound(in);
          for (byte[] next = channel.readInbound(); next != null; ) {
            assertThat(next).hasSizeBetween(MIN, MAX);
            next = channel.readInbound();
          }
          channel.finishAndReleaseAll();
        });
  }
}
