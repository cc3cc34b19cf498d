package org.flotilladb.server.cli.bench;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Makes one node the leader of all Regions, since the speed of an application depends on whether its node leads. */
final class RegionLeaders {
    private static final int ATTEMPTS = 60;
    private static final long PAUSE_MS = 500;

    private RegionLeaders() {}

    /** @param address null leaves the leaders where they are */
    static void move(Connection connection, String address) throws SQLException, InterruptedException {
        if (address == null) {
            return;
        }
        if (!BenchmarkSchema.isFlotilla(connection)) {
            throw new SQLException("--leader wants a database of Flotilla");
        }
        for (int attempt = 1; ; attempt++) {
            List<Long> regions = ledElsewhere(connection, address);
            if (regions.isEmpty()) {
                return;
            }
            if (attempt == ATTEMPTS) {
                throw new SQLException(address + " does not become the leader of the Regions " + regions
                        + ". Use an address of FLOTILLA.STORES, and turn the placement setting 'balance' off.");
            }
            try (PreparedStatement transfer = connection.prepareStatement("CALL FLOTILLA_TRANSFER_LEADER(?, ?)")) {
                for (long region : regions) {
                    transfer.setLong(1, region);
                    transfer.setString(2, address);
                    transfer.execute();
                }
            }
            Thread.sleep(PAUSE_MS);
        }
    }

    private static List<Long> ledElsewhere(Connection connection, String address) throws SQLException {
        List<Long> regions = new ArrayList<>();
        try (PreparedStatement select =
                connection.prepareStatement("SELECT REGION_ID FROM FLOTILLA.REGIONS WHERE LEADER IS DISTINCT FROM ?")) {
            select.setString(1, address);
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    regions.add(rows.getLong(1));
                }
            }
        }
        return regions;
    }
}
