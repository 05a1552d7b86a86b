package vmft.demo.linux;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import vmft.demo.scenario.Proof;

/** Transfers money between accounts in PostgreSQL, one transaction after the other. */
final class Banker {
  private static final int ACCOUNTS = 100;
  private static final int FIRST_BALANCE = 1_000;

  private final PostgresClient postgres;
  private final int number;
  private final Random random;
  private int sent;
  private int committed;

  Banker(PostgresClient postgres, int number, long seed) {
    this.postgres = postgres;
    this.number = number;
    this.random = new Random(seed + number);
  }

  /** Creates the accounts, and a journal of all transfers. */
  static void createAccounts(PostgresClient postgres) throws IOException {
    postgres.query(
        """
        create table accounts (id int primary key, balance int not null);
        insert into accounts select id, %d from generate_series(1, %d) id;
        create table transfers (banker int, number int, source int, target int, amount int,
          primary key (banker, number));
        """
            .formatted(FIRST_BALANCE, ACCOUNTS));
  }

  /** Bankers lock accounts in the same order, so they never wait for each other in a circle. */
  void request() throws IOException {
    int low = 1 + random.nextInt(ACCOUNTS - 1);
    int high = low + 1 + random.nextInt(ACCOUNTS - low);
    int amount = random.nextInt(201) - 100;
    sent++;
    postgres.query(
        """
        begin;
        update accounts set balance = balance - %3$d where id = %1$d;
        update accounts set balance = balance + %3$d where id = %2$d;
        insert into transfers values (%4$d, %5$d, %1$d, %2$d, %3$d);
        commit;
        """
            .formatted(low, high, amount, number, sent));
    committed = sent;
  }

  /** Compares the database with what bankers were told. They must have stopped. */
  static void audit(PostgresClient postgres, List<Banker> bankers, Proof proof) throws IOException {
    int committed = 0;
    int found = 0;
    for (Banker banker : bankers) {
      committed += banker.committed;
      found +=
          number(
              postgres,
              "select count(*) from transfers where banker = %d and number <= %d"
                  .formatted(banker.number, banker.committed));
    }
    proof.check(
        committed > 0 && found == committed,
        "no committed transaction was lost",
        "%d committed, %d of them in the database".formatted(committed, found));

    int sum = number(postgres, "select sum(balance) from accounts");
    int wrong =
        number(
            postgres,
            """
            select count(*) from accounts where balance <> %d
              + (select coalesce(sum(amount), 0) from transfers where target = id)
              - (select coalesce(sum(amount), 0) from transfers where source = id)
            """
                .formatted(FIRST_BALANCE));
    proof.check(
        sum == ACCOUNTS * FIRST_BALANCE && wrong == 0,
        "the books are balanced",
        "%d accounts hold %d; %d differ from the journal".formatted(ACCOUNTS, sum, wrong));
  }

  /** Returns the banker's connection, which others may use when it has stopped. */
  PostgresClient postgres() {
    return postgres;
  }

  private static int number(PostgresClient postgres, String query) throws IOException {
    return Integer.parseInt(postgres.query(query).get(0));
  }
}
