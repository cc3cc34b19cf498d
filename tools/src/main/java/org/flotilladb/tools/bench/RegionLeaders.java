package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Makes one node the leader of all Regions, since the speed of an application depends on whether its node leads. */
public final class RegionLeaders {
    private static final int ATTEMPTS = 30;
    private static final long PAUSE_MS = 500;

    private RegionLeaders() {}

    /** @param address null leaves the leaders where they are */
    public static void move(Connection connection, String address) throws SQLException, InterruptedException {
        if (address == null) {
            return;
        }
        if (!BenchmarkSchema.isFlotilla(connection)) {
            throw new SQLException("--leader wants a database of Flotilla");
        }
        SQLException refusal = null;
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            List<Long> regions = ledElsewhere(connection, address);
            if (regions.isEmpty()) {
                return;
            }
            try (PreparedStatement transfer = connection.prepareStatement("CALL FLOTILLA_TRANSFER_LEADER(?, ?)")) {
                for (long region : regions) {
                    transfer.setLong(1, region);
                    transfer.setString(2, address);
                    transfer.execute();
                }
            } catch (SQLException e) {
                // The peer may still be catching up with the rows that were just loaded.
                refusal = e;
            }
            Thread.sleep(PAUSE_MS);
        }
        throw refusal != null
                ? refusal
                : new SQLException(
                        address + " does not stay the leader. Set the placement setting 'balance' to false.");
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
