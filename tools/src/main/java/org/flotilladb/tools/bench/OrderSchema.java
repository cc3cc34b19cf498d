package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * The nine tables of {@link OrderEntry}. Districts, customers and stock are numbered across the warehouses.
 *
 * @param items in the catalog, and in the stock of each warehouse
 * @param customers of each district
 */
record OrderSchema(int warehouses, int items, int customers) {
    static final int DISTRICTS = 10;
    /** So many customers have the same name. */
    static final int NAMESAKES = 3;

    static final List<String> TABLES = List.of(
            "warehouse", "district", "customer", "product", "stock", "orders", "new_order", "order_line", "payment");

    /** @param rows of the stock. The proportion of customers is that of TPC-C */
    static OrderSchema of(int rows, int warehouses) {
        int items = Math.max(1, rows / warehouses);
        return new OrderSchema(warehouses, items, Math.max(1, items / 100) * NAMESAKES);
    }

    /** @param regions Flotilla splits the stock and the customers into so many Regions */
    void load(Connection connection, int regions) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String table : List.of(
                    "warehouse (id INT PRIMARY KEY, tax INT, paid BIGINT)",
                    "district (id INT PRIMARY KEY, tax INT, paid BIGINT, next_order INT)",
                    "customer (id INT PRIMARY KEY, name VARCHAR(20), balance BIGINT, txt VARCHAR(100))",
                    "product (id INT PRIMARY KEY, price INT, txt VARCHAR(100))",
                    "stock (id INT PRIMARY KEY, quantity INT, sold BIGINT, txt VARCHAR(100))",
                    "orders (district INT, id INT, customer INT, carrier INT, PRIMARY KEY (district, id))",
                    "new_order (district INT, id INT, PRIMARY KEY (district, id))",
                    "order_line (district INT, order_id INT, stock INT, quantity INT, amount INT, delivered INT, PRIMARY KEY (district, order_id, stock))",
                    "payment (id BIGINT PRIMARY KEY, customer INT, amount BIGINT)")) {
                statement.execute("CREATE TABLE bench_" + table);
            }
            statement.execute("CREATE INDEX bench_customer_name ON bench_customer (name)");
            statement.execute("CREATE INDEX bench_orders_customer ON bench_orders (customer, id)");
        }
        int allCustomers = warehouses * DISTRICTS * customers;
        BenchmarkSchema.split(connection, "BENCH_STOCK", warehouses * items, regions);
        BenchmarkSchema.split(connection, "BENCH_CUSTOMER", allCustomers, regions);
        BenchmarkSchema.fill(connection, "warehouse", warehouses, id -> List.of(id, id % 20, 0));
        BenchmarkSchema.fill(connection, "district", warehouses * DISTRICTS, id -> List.of(id, id % 20, 0, 0));
        BenchmarkSchema.fill(
                connection, "customer", allCustomers, id -> List.of(id, name(id), 0, BenchmarkSchema.text(id)));
        BenchmarkSchema.fill(
                connection, "product", items, id -> List.of(id, 100 + id % 9900, BenchmarkSchema.text(id)));
        BenchmarkSchema.fill(
                connection, "stock", warehouses * items, id -> List.of(id, 10 + id % 91, 0, BenchmarkSchema.text(id)));
    }

    static String name(int customer) {
        return "name " + customer / NAMESAKES;
    }

    /** Throws if an update was lost or repeated. */
    static void checkSums(Connection connection) throws SQLException {
        BenchmarkSchema.checkSum(connection, "paid", "warehouse", "amount", "payment");
        BenchmarkSchema.checkSum(connection, "paid", "district", "amount", "payment");
        BenchmarkSchema.checkSum(connection, "next_order", "district", "1", "orders");
        BenchmarkSchema.checkSum(connection, "sold", "stock", "quantity", "order_line");
    }
}
