package org.flotilladb.tools.bench;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One client of a mix like TPC-C: its five transactions in its proportions. Unlike TPC-C it has narrow rows, uniform keys, no
 * pauses, no remote warehouses and no initial orders, so its results are not comparable with published ones.
 */
final class OrderEntry implements BenchmarkWorkload.Client {
    private final BenchConnection connection;
    private final OrderSchema schema;
    private final AtomicLong nextId;
    private final SplittableRandom random;

    /** Chooses the transaction. It stays after a conflict, so that conflicts do not change the mix. */
    private int percentile;

    OrderEntry(BenchConnection connection, BenchmarkWorkload.Size size, SplittableRandom random) {
        this.connection = connection;
        this.schema = OrderSchema.of(size.rows(), size.branches());
        this.nextId = size.nextId();
        this.random = random;
        this.percentile = random.nextInt(100);
    }

    @Override
    public void run() throws SQLException {
        int warehouse = random.nextInt(schema.warehouses());
        int district = warehouse * OrderSchema.DISTRICTS + random.nextInt(OrderSchema.DISTRICTS);
        int customer = district * schema.customers() + random.nextInt(schema.customers());
        if (percentile < 45) {
            newOrder(warehouse, district, customer);
        } else if (percentile < 88) {
            payment(warehouse, district, find(customer));
        } else if (percentile < 92) {
            orderStatus(district, find(customer));
        } else if (percentile < 96) {
            delivery(warehouse);
        } else {
            stockLevel(district);
        }
        connection.commit();
        percentile = random.nextInt(100);
    }

    private void newOrder(int warehouse, int district, int customer) throws SQLException {
        one("SELECT tax FROM bench_warehouse WHERE id = ?", warehouse);
        one("SELECT balance, name FROM bench_customer WHERE id = ?", customer);
        update("UPDATE bench_district SET next_order = next_order + 1 WHERE id = ?", district);
        int order = (int) one("SELECT next_order, tax FROM bench_district WHERE id = ?", district);
        update("INSERT INTO bench_orders VALUES (?, ?, ?, 0)", district, order, customer);
        update("INSERT INTO bench_new_order VALUES (?, ?)", district, order);
        // In ascending order there is no deadlock.
        for (int item : random.ints(random.nextInt(5, 16), 0, schema.items())
                .distinct()
                .sorted()
                .toArray()) {
            int stock = warehouse * schema.items() + item;
            int quantity = random.nextInt(1, 11);
            int price = (int) one("SELECT price, txt FROM bench_product WHERE id = ?", item);
            int refill = one("SELECT quantity, txt FROM bench_stock WHERE id = ?", stock) < quantity + 10 ? 91 : 0;
            update(
                    "UPDATE bench_stock SET quantity = quantity + ?, sold = sold + ? WHERE id = ?",
                    refill - quantity,
                    quantity,
                    stock);
            update(
                    "INSERT INTO bench_order_line VALUES (?, ?, ?, ?, ?, 0)",
                    district,
                    order,
                    stock,
                    quantity,
                    quantity * price);
        }
        if (random.nextInt(100) == 0) {
            connection.rollback();
        }
    }

    private void payment(int warehouse, int district, int customer) throws SQLException {
        int amount = random.nextInt(100, 500_000);
        update("UPDATE bench_warehouse SET paid = paid + ? WHERE id = ?", amount, warehouse);
        one("SELECT tax FROM bench_warehouse WHERE id = ?", warehouse);
        update("UPDATE bench_district SET paid = paid + ? WHERE id = ?", amount, district);
        one("SELECT tax FROM bench_district WHERE id = ?", district);
        update("UPDATE bench_customer SET balance = balance - ? WHERE id = ?", amount, customer);
        update("INSERT INTO bench_payment VALUES (?, ?, ?)", nextId.getAndIncrement(), customer, amount);
    }

    private void orderStatus(int district, int customer) throws SQLException {
        for (long order : column(
                "SELECT id, carrier FROM bench_orders WHERE customer = ? ORDER BY id DESC FETCH FIRST ROW ONLY",
                customer)) {
            column(
                    "SELECT stock, amount, delivered FROM bench_order_line WHERE district = ? AND order_id = ?",
                    district,
                    (int) order);
        }
    }

    private void delivery(int warehouse) throws SQLException {
        for (int i = 0; i < OrderSchema.DISTRICTS; i++) {
            int district = warehouse * OrderSchema.DISTRICTS + i;
            // 0 if no order waits. Another client may also deliver it first.
            int order = (int) one("SELECT MIN(id) FROM bench_new_order WHERE district = ?", district);
            if (update("DELETE FROM bench_new_order WHERE district = ? AND id = ?", district, order) == 1) {
                int customer =
                        (int) one("SELECT customer FROM bench_orders WHERE district = ? AND id = ?", district, order);
                update("UPDATE bench_orders SET carrier = 1 WHERE district = ? AND id = ?", district, order);
                update(
                        "UPDATE bench_order_line SET delivered = 1 WHERE district = ? AND order_id = ?",
                        district,
                        order);
                long amount = one(
                        "SELECT SUM(amount) FROM bench_order_line WHERE district = ? AND order_id = ?",
                        district,
                        order);
                update("UPDATE bench_customer SET balance = balance + ? WHERE id = ?", amount, customer);
            }
        }
    }

    private void stockLevel(int district) throws SQLException {
        int last = (int) one("SELECT next_order FROM bench_district WHERE id = ?", district);
        one(
                "SELECT COUNT(DISTINCT s.id) FROM bench_order_line l JOIN bench_stock s ON s.id = l.stock"
                        + " WHERE l.district = ? AND l.order_id > ? AND s.quantity < ?",
                district,
                last - 20,
                random.nextInt(10, 21));
    }

    /** Reads the customer, or in 60 % of the cases the middle one of those with the same name. */
    private int find(int customer) throws SQLException {
        List<Long> found = random.nextInt(100) < 60
                ? column(
                        "SELECT id, balance, txt FROM bench_customer WHERE name = ? ORDER BY txt",
                        OrderSchema.name(customer))
                : column("SELECT id, balance, txt FROM bench_customer WHERE id = ?", customer);
        return found.get(found.size() / 2).intValue();
    }

    private long one(String sql, Object... values) throws SQLException {
        List<Long> found = column(sql, values);
        if (found.size() != 1) {
            throw new SQLException(found.size() + " rows instead of one for " + sql + " with " + List.of(values));
        }
        return found.get(0);
    }

    /** The first column of all rows. */
    private List<Long> column(String sql, Object... values) throws SQLException {
        List<Long> found = new ArrayList<>();
        try (ResultSet rows = bind(sql, values).executeQuery()) {
            while (rows.next()) {
                found.add(rows.getLong(1));
            }
        }
        return found;
    }

    private int update(String sql, Object... values) throws SQLException {
        return bind(sql, values).executeUpdate();
    }

    private PreparedStatement bind(String sql, Object... values) throws SQLException {
        PreparedStatement statement = connection.prepare(sql);
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}
