package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;

class RequestOrderTest {
  private static final int BLOCKS = 6;

  private final List<DiskRequest> atDisk = new ArrayList<>();
  private final RequestOrder order = new RequestOrder(atDisk::add);

  /** Each read returns what it would return if requests ran one after another. */
  @ParameterizedTest(name = "seed {0}")
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void parallelRequestsActLikeSequentialOnes(int seed) {
    Random random = new Random(seed);
    long[] disk = new long[BLOCKS];
    long[] model = new long[BLOCKS];
    List<long[]> expected = new ArrayList<>();
    int made = 0;
    while (made < 2000 || !atDisk.isEmpty()) {
      if (made < 2000 && random.nextBoolean()) {
        DiskRequest request = request(random, made++);
        expected.add(carryOut(request, model));
        order.add(request);
      } else if (!atDisk.isEmpty()) {
        DiskRequest request = atDisk.remove(random.nextInt(atDisk.size()));
        assertThat(carryOut(request, disk))
            .as("seed %d, %s", seed, request)
            .isEqualTo(expected.get((int) request.number()));
        order.onDone(request.number());
      }
    }
    assertThat(disk).isEqualTo(model);
  }

  private static DiskRequest request(Random random, int number) {
    int from = random.nextInt(BLOCKS);
    int length = 1 + random.nextInt(BLOCKS - from);
    Operation operation = random.nextBoolean() ? Operation.READ : Operation.WRITE;
    return new DiskRequest(number, operation, from, length);
  }

  private static long[] carryOut(DiskRequest request, long[] blocks) {
    long[] seen = new long[request.length()];
    for (int i = 0; i < seen.length; i++) {
      int block = (int) request.offset() + i;
      if (request.operation().changesDisk()) {
        blocks[block] = request.number();
      }
      seen[i] = blocks[block];
    }
    return seen;
  }
}
