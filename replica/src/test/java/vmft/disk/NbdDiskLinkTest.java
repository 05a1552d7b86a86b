package vmft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.nbd.client.BlockClient;
import vmft.nbd.wire.NbdError;
import vmft.replica.runtime.DiskLink;

class NbdDiskLinkTest {
  /** A client whose server answers every request with the same error. */
  private static BlockClient failing(NbdError error) {
    return (BlockClient)
        Proxy.newProxyInstance(
            BlockClient.class.getClassLoader(),
            new Class<?>[] {BlockClient.class},
            (self, method, arguments) -> {
              ((BlockClient.IoCallback) arguments[arguments.length - 1]).onDone(error);
              return null;
            });
  }

  @Test
  void operatorLearnsOnceThatTheServerIsFull() {
    List<DiskAnswer> answers = new ArrayList<>();
    List<String> told = new ArrayList<>();
    NbdDiskLink link = new NbdDiskLink(failing(NbdError.ENOSPC));
    link.onFault(told::add);
    link.listen(
        new DiskLink.Listener() {
          @Override
          public void onAnswer(DiskAnswer answer) {
            answers.add(answer);
          }

          @Override
          public void onOpened() {}

          @Override
          public void onLost(String reason) {}
        });
    for (int number = 0; number < 3; number++) {
      link.submit(new DiskRequest(number, Operation.WRITE, 0, 512, new byte[512]));
    }
    assertThat(answers).hasSize(3).noneMatch(DiskAnswer::ok);
    assertThat(told)
        .containsExactly("disk: its server has no space left; the guest gets I/O errors");
  }
}
