package org.flotilladb.tools.bench;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * An operation that the clients of the benchmark repeat. The statements are standard SQL.
 */
public enum BenchmarkWorkload {
    /** One row by primary key, autocommit. */
    POINT_READ((connection, size, random) -> {
        connection.setAutoCommit(true);
        return readByKey(connection, size, random);
    }),

    /** One transaction that reads five rows by primary key. */
    FIVE_READS((connection, size, random) -> {
        connection.setAutoCommit(false);
        Client read = readByKey(connection, size, random);
        return () -> {
            for (int i = 0; i < 5; i++) {
                read.run();
            }
            connection.commit();
        };
    }),

    /** 95 % point reads and 5 % point updates. */
    MOSTLY_READS((connection, size, random) -> {
        Client read = POINT_READ.client(connection, size, random);
        Client update = updateByKey(connection, size, random);
        return () -> (random.nextInt(20) == 0 ? update : read).run();
    }),

    /** 100 consecutive rows by primary key, autocommit. */
    RANGE((connection, size, random) ->
            readRange(connection, "SELECT val, txt FROM bench_items WHERE id >= ? AND id < ?", size, random)),
    /** About 10 rows by a secondary index, autocommit. */
    INDEX_READ((connection, size, random) -> {
        connection.setAutoCommit(true);
        return () -> {
            PreparedStatement select = connection.prepare("SELECT val, txt FROM bench_items WHERE grp = ?");
            select.setInt(1, random.nextInt(BenchmarkSchema.groups(size.rows())));
            expectOne(Math.min(1, read(select)));
        };
    }),
    /** COUNT and SUM over all accounts, autocommit. */
    COUNT((connection, size, random) -> {
        connection.setAutoCommit(true);
        return () -> {
            PreparedStatement select = connection.prepare("SELECT COUNT(*), SUM(balance) FROM bench_accounts");
            try (ResultSet rows = select.executeQuery()) {
                expect(size.rows(), rows.next() ? rows.getInt(1) : 0);
            }
        };
    }),
    /** The last 20 rows in the order of an index. */
    LATEST((connection, size, random) ->
            query(connection, "SELECT val, txt FROM bench_items ORDER BY grp DESC FETCH FIRST 20 ROWS ONLY")),
    /** The first 20 rows in an order that no index has. */
    TOP((connection, size, random) ->
            query(connection, "SELECT val, txt FROM bench_items ORDER BY val, grp FETCH FIRST 20 ROWS ONLY")),
    /** A search for a part of a text, in all rows. */
    LIKE((connection, size, random) -> {
        String part = BenchmarkSchema.text(size.rows() - 1).substring(1, 6);
        return query(connection, "SELECT val, txt FROM bench_items WHERE txt LIKE '%" + part + "%'");
    }),
    /** The number of distinct values of an index. */
    DISTINCT((connection, size, random) -> query(connection, "SELECT 'groups', COUNT(DISTINCT grp) FROM bench_items")),
    /** The sum of the accounts of each branch. */
    GROUP((connection, size, random) ->
            query(connection, "SELECT branch_id, SUM(balance) FROM bench_accounts GROUP BY branch_id")),
    /** 100 consecutive accounts with their branches. */
    JOIN((connection, size, random) -> readRange(
            connection,
            "SELECT a.balance, b.filler FROM bench_accounts a JOIN bench_branches b ON b.id = a.branch_id"
                    + " WHERE a.id >= ? AND a.id < ?",
            size,
            random)),
    /** All clients increment the same row, autocommit. */
    HOT_ROW((connection, size, random) -> {
        connection.setAutoCommit(true);
        return () -> {
            PreparedStatement update = connection.prepare("UPDATE bench_items SET val = val + 1 WHERE id = 0");
            expectOne(update.executeUpdate());
        };
    }),
    /** One column of one row by primary key, autocommit. */
    POINT_UPDATE(BenchmarkWorkload::updateByKey),

    /** One row of about 100 bytes with a new primary key and a secondary index, autocommit. */
    INSERT((connection, size, random) -> {
        connection.setAutoCommit(true);
        return () -> {
            PreparedStatement insert = connection.prepare("INSERT INTO bench_items VALUES (?, ?, ?, ?)");
            setNewRow(insert, size, random);
            expectOne(insert.executeUpdate());
        };
    }),
    /** One transaction that inserts 1,000 such rows as a batch. */
    IMPORT((connection, size, random) -> {
        connection.setAutoCommit(false);
        return () -> {
            PreparedStatement insert = connection.prepare("INSERT INTO bench_items VALUES (?, ?, ?, ?)");
            for (int i = 0; i < 1000; i++) {
                setNewRow(insert, size, random);
                insert.addBatch();
            }
            insert.executeBatch();
            connection.commit();
        };
    }),
    /** One transaction that moves an amount between two accounts. It updates the lower one first, so there is no deadlock. */
    TRANSFER((connection, size, random) -> {
        connection.setAutoCommit(false);
        String account = addTo("accounts");
        return () -> {
            int one = random.nextInt(size.rows());
            int other = random.nextInt(size.rows());
            int amount = random.nextInt(-5000, 5001);
            add(connection.prepare(account), amount, Math.min(one, other));
            add(connection.prepare(account), -amount, Math.max(one, other));
            connection.commit();
        };
    }),
    /** One statement that updates two rows in the first half of a table, which is one Region. Autocommit. */
    COMMIT_ONE_REGION((connection, size, random) -> {
        int half = size.rows() / 2;
        return updateTwo(connection, () -> {
            int first = random.nextInt(half);
            return new int[] {first, (first + 1 + random.nextInt(half - 1)) % half};
        });
    }),

    /** One statement that updates one row in each half of a table, in two Regions. Autocommit. */
    COMMIT_TWO_REGIONS((connection, size, random) -> {
        int half = size.rows() / 2;
        return updateTwo(connection, () -> new int[] {random.nextInt(half), half + random.nextInt(half)});
    }),

    /**
     * One transaction that adds an amount to an account, its teller and its branch, reads the account, and inserts a
     * row into the history.
     */
    TPCB((connection, size, random) -> {
        connection.setAutoCommit(false);
        String account = addTo("accounts");
        String teller = addTo("tellers");
        String branch = addTo("branches");
        return () -> {
            PreparedStatement history = connection.prepare("INSERT INTO bench_history VALUES (?, ?, ?, ?, ?, ?)");
            PreparedStatement read = connection.prepare("SELECT balance FROM bench_accounts WHERE id = ?");
            int accountId = random.nextInt(size.rows());
            int tellerId = random.nextInt(size.branches() * BenchmarkSchema.TELLERS_PER_BRANCH);
            int branchId = tellerId / BenchmarkSchema.TELLERS_PER_BRANCH;
            int amount = random.nextInt(-5000, 5001);
            add(connection.prepare(account), amount, accountId);
            read.setInt(1, accountId);
            try (ResultSet rows = read.executeQuery()) {
                expectOne(rows.next() ? 1 : 0);
            }
            add(connection.prepare(teller), amount, tellerId);
            add(connection.prepare(branch), amount, branchId);
            history.setLong(1, size.nextId().getAndIncrement());
            history.setInt(2, accountId);
            history.setInt(3, tellerId);
            history.setInt(4, branchId);
            history.setInt(5, amount);
            history.setString(6, BenchmarkSchema.text(accountId).substring(0, 22));
            expectOne(history.executeUpdate());
            connection.commit();
        };
    }),

    /** One transaction of a mix like TPC-C. */
    TPCC((connection, size, random) -> {
        connection.setAutoCommit(false);
        return new OrderEntry(connection, size, random);
    });

    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    private final Setup setup;

    BenchmarkWorkload(Setup setup) {
        this.setup = setup;
    }

    Client client(BenchConnection connection, Size size, SplittableRandom random) throws SQLException {
        return setup.client(connection, size, random);
    }

    private interface Setup {
        Client client(BenchConnection connection, Size size, SplittableRandom random) throws SQLException;
    }

    /** The name on the command line and in reports. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** New rows get groups of their own, so that an index read always returns the same number of rows. */
    private static void setNewRow(PreparedStatement insert, Size size, SplittableRandom random) throws SQLException {
        long id = size.nextId().getAndIncrement();
        insert.setInt(1, Math.toIntExact(id));
        insert.setInt(2, -1 - random.nextInt(size.rows()));
        insert.setInt(3, random.nextInt());
        insert.setString(4, BenchmarkSchema.text(id));
    }

    private static Client readByKey(BenchConnection connection, Size size, SplittableRandom random)
            throws SQLException {
        return () -> {
            PreparedStatement select = connection.prepare("SELECT val, txt FROM bench_items WHERE id = ?");
            select.setInt(1, random.nextInt(size.rows()));
            if (read(select) == 0) {
                throw new SQLException("a row of bench_items is missing");
            }
        };
    }

    private static Client updateByKey(BenchConnection connection, Size size, SplittableRandom random)
            throws SQLException {
        connection.setAutoCommit(true);
        return () -> {
            PreparedStatement update = connection.prepare("UPDATE bench_items SET val = ? WHERE id = ?");
            update.setInt(1, random.nextInt());
            update.setInt(2, random.nextInt(size.rows()));
            expectOne(update.executeUpdate());
        };
    }

    /** @param sql returns a row for each key from its first parameter up to its second one */
    private static Client readRange(BenchConnection connection, String sql, Size size, SplittableRandom random)
            throws SQLException {
        connection.setAutoCommit(true);
        int rows = Math.min(100, size.rows());
        return () -> {
            PreparedStatement select = connection.prepare(sql);
            int first = random.nextInt(size.rows() - rows + 1);
            select.setInt(1, first);
            select.setInt(2, first + rows);
            expect(rows, read(select));
        };
    }

    /** Repeats a query that has rows, in autocommit mode. */
    private static Client query(BenchConnection connection, String sql) throws SQLException {
        connection.setAutoCommit(true);
        return () -> {
            PreparedStatement select = connection.prepare(sql);
            expectOne(Math.min(1, read(select)));
        };
    }

    /** Reads all rows of a query, and returns their number. */
    private static int read(PreparedStatement select) throws SQLException {
        int count = 0;
        try (ResultSet rows = select.executeQuery()) {
            while (rows.next() && rows.getString(2) != null) {
                count++;
            }
        }
        return count;
    }

    private static Client updateTwo(BenchConnection connection, Supplier<int[]> ids) throws SQLException {
        connection.setAutoCommit(true);
        return () -> {
            PreparedStatement update = connection.prepare("UPDATE bench_halves SET val = val + 1 WHERE id IN (?, ?)");
            int[] two = ids.get();
            update.setInt(1, two[0]);
            update.setInt(2, two[1]);
            expect(2, update.executeUpdate());
        };
    }

    private static String addTo(String table) {
        return "UPDATE bench_" + table + " SET balance = balance + ? WHERE id = ?";
    }

    private static void add(PreparedStatement update, int amount, int id) throws SQLException {
        update.setInt(1, amount);
        update.setInt(2, id);
        expectOne(update.executeUpdate());
    }

    private static void expectOne(int count) throws SQLException {
        expect(1, count);
    }

    private static void expect(int wanted, int count) throws SQLException {
        if (count != wanted) {
            throw new SQLException("rows to be read or changed: " + wanted + ", but there were " + count);
        }
    }

    /** Runs one operation on the connection of a client. */
    @FunctionalInterface
    interface Client {
        void run() throws SQLException;
    }

    /**
     * @param rows the number of rows of bench_items, bench_halves and bench_accounts
     * @param branches the number of branches, each with {@value Schema#TELLERS_PER_BRANCH} tellers
     * @param nextId the next new primary key, shared by all clients and runs
     */
    record Size(int rows, int branches, AtomicLong nextId, boolean preparesOnce) {}
}
