package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.backup.RestoreSource;

/** The settings of a {@code node:} URL, for the module that starts the node. {@link UrlSetting} defines them. Immutable. */
public final class NodeConfig {
    private final Path directory;
    private final Map<UrlSetting, String> given;

    NodeConfig(Path directory, Map<UrlSetting, String> given) {
        this.directory = directory;
        this.given = given;
    }

    public Path directory() {
        return directory;
    }

    /** Empty if discovery finds it. */
    public String listen() {
        return given.containsKey(UrlSetting.DISCOVER)
                ? given.getOrDefault(UrlSetting.LISTEN, "")
                : text(UrlSetting.LISTEN);
    }

    public String advertise() {
        return given.getOrDefault(UrlSetting.ADVERTISE, listen());
    }

    /** The database of the URL with the source of its backups; empty if the URL names none. */
    public Map<String, RestoreSource> restores() throws SQLException {
        RestoreSource source = DatabaseRestores.source(given);
        return source == null ? Map.of() : Map.of(text(UrlSetting.DATABASE), source);
    }

    public String text(UrlSetting setting) {
        return given.getOrDefault(setting, setting.defaultValue());
    }

    public long number(UrlSetting setting) {
        return Long.parseLong(text(setting));
    }

    public boolean flag(UrlSetting setting) {
        return text(setting).equals("TRUE");
    }

    public List<String> list(UrlSetting setting) {
        return given.containsKey(setting) ? List.of(text(setting).split(",")) : List.of();
    }
}
