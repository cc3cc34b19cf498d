package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.ConsistencyLevel;
import org.flotilladb.tools.history.HistoryStep;

/**
 * Transfers between accounts, which never become negative, and reads of all accounts. If a transaction has one
 * snapshot, a transfer first reads the balances and then writes the new ones, and accounts are read one by one. Under
 * READ COMMITTED each of these is one statement.
 */
final class BankWorkload extends ValueWorkload {

    private static final int ACCOUNTS = 8;
    private static final int BALANCE = 100;

    private final boolean snapshots;

    BankWorkload(ConsistencyLevel level) {
        this.snapshots = level != ConsistencyLevel.READ_COMMITTED;
    }

    @Override
    public Map<String, Integer> parameters() {
        return Map.of("accounts", ACCOUNTS, "total", ACCOUNTS * BALANCE);
    }

    @Override
    public void fill(HistoryClient client) throws SQLException {
        fill(client, ACCOUNTS, BALANCE);
    }

    @Override
    public List<HistoryStep> next(SplittableRandom random) {
        if (random.nextInt(3) == 0) {
            return readAll(ACCOUNTS);
        }
        int from = random.nextInt(ACCOUNTS);
        int to = (from + random.nextInt(1, ACCOUNTS)) % ACCOUNTS;
        return List.of(HistoryStep.transfer(from, to, random.nextInt(1, 50)));
    }

    @Override
    public List<List<HistoryStep>> last() {
        return List.of(readAll(ACCOUNTS));
    }

    @Override
    public void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException {
        HistoryStep first = plan.get(0);
        if (first.kind() == HistoryStep.Kind.TRANSFER) {
            transfer(client, first, done);
        } else if (snapshots) {
            for (HistoryStep step : plan) {
                done.add(step.answered(client.numbers(SELECT, KeySpread.row(step.key()))));
            }
        } else {
            int[] balances = client.numbers(
                    "SELECT val FROM history_values ORDER BY MOD(id, 1000000), id"); // in the order of KeySpread
            for (int key = 0; key < balances.length; key++) {
                done.add(HistoryStep.read(key, balances[key]));
            }
        }
    }

    private void transfer(HistoryClient client, HistoryStep transfer, List<HistoryStep> done) throws SQLException {
        int from = KeySpread.row(transfer.key());
        int to = KeySpread.row(transfer.values()[0]);
        int amount = transfer.values()[1];
        if (snapshots) {
            int[] has = client.numbers(SELECT, from);
            int[] gets = client.numbers(SELECT, to);
            done.add(HistoryStep.read(transfer.key(), has));
            done.add(HistoryStep.read(transfer.values()[0], gets));
            if (has[0] >= amount) {
                client.update(UPDATE, has[0] - amount, from);
                client.update(UPDATE, gets[0] + amount, to);
            }
        } else if (client.update(
                        "UPDATE history_values SET val = val - ? WHERE id = ? AND val >= ?", amount, from, amount)
                == 1) {
            client.update("UPDATE history_values SET val = val + ? WHERE id = ?", amount, to);
        }
        // A transfer without enough money moves nothing. The checker treats it like any other transfer.
        done.add(transfer);
    }
}
