package org.flotilladb.driver;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeSet;

/** Compares and combines the settings of a node in several URLs. A process starts one node for each directory. */
final class NodeSettings {
    private NodeSettings() {}

    /**
     * Rejects a connection with another value for a setting of the running node, which would ignore that value. The
     * connection may omit settings.
     *
     * @param running the URL that the node was started with
     */
    static void check(JdbcUrl running, JdbcUrl url) throws SQLException {
        for (UrlSetting setting : url.settings().keySet()) {
            if (!setting.scope().configuresNode()) {
                continue;
            }
            String given = url.text(setting);
            String current = current(running, setting);
            if (!isSame(setting, current, given)) {
                throw UrlSettings.error("The node in " + url.path() + " runs in this process "
                        + (current.isEmpty() ? "without " + setting.key() : "with " + setting.key() + "=" + current)
                        + ", but this connection has " + setting.key() + "=" + given
                        + ": use the value of the running node, or leave the setting out. To change it, close all"
                        + " connections and DataSources of the node first.");
            }
        }
    }

    private static String current(JdbcUrl running, UrlSetting setting) {
        return setting == UrlSetting.ADVERTISE ? running.node().advertise() : running.text(setting);
    }

    /** Compares two values. The order in a list has no meaning. */
    private static boolean isSame(UrlSetting setting, String current, String given) {
        return switch (setting) {
            case PEERS, JOIN, DISCOVER, LABEL, BACKUP_PLACES ->
                new TreeSet<>(Arrays.asList(current.split(","))).equals(new TreeSet<>(Arrays.asList(given.split(","))));
            default -> current.equals(given);
        };
    }

    /**
     * Returns the URL for the restart of a node that has failed. Settings that the new URL omits keep their previous
     * values.
     *
     * @param before the URL of the previous start; null for the first start
     */
    static JdbcUrl again(JdbcUrl before, JdbcUrl url) {
        if (before == null) {
            return url;
        }
        Map<UrlSetting, String> settings = new EnumMap<>(url.settings());
        before.settings().forEach((setting, value) -> {
            if (setting.scope().configuresNode() && UrlSettings.leavesOut(url.settings(), setting)) {
                settings.put(setting, value);
            }
        });
        return new JdbcUrl(url.kind(), url.name(), url.path(), url.hosts(), settings);
    }
}
