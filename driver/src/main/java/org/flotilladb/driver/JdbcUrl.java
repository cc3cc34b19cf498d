package org.flotilladb.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.engine.factory.TestedH2;
import org.flotilladb.proto.tls.CertificateFiles;

/**
 * A parsed URL, combined with the properties of a connection.
 *
 * @param name the name of the database
 * @param path the directory of {@code file:} and {@code node:}, absolute and without links; null for the other forms
 * @param hosts the addresses of a cluster, {@code host:port}; empty for the other forms
 * @param settings the given settings, validated
 */
record JdbcUrl(Kind kind, String name, Path path, List<String> hosts, Map<UrlSetting, String> settings) {
    /** The prefix of every URL. */
    static final String PREFIX = "jdbc:flotilla:";

    static final int DEFAULT_PORT = 7411;
    static final String DEFAULT_DATABASE = "main";
    private static final String FORMS = "jdbc:flotilla:mem:NAME, jdbc:flotilla:file:PATH,"
            + " jdbc:flotilla:node:PATH;LISTEN=host:port;PEERS=host:port,host:port,host:port, or"
            + " jdbc:flotilla://host:port/DATABASE";
    /** A user before the host, also with a password that contains separators. */
    private static final Pattern USER_INFO =
            Pattern.compile(PREFIX + "//(?:[^;?/]*|[^;?/,:\\[]*:(?!\\d+[,;?/])[^@]*)@");

    private static final Pattern INIT = Pattern.compile("(?i)\\s*INIT\\s*=");

    private static final AtomicLong UNNAMED = new AtomicLong();

    /** The four forms. */
    enum Kind {
        MEMORY("mem:"),
        FILE("file:"),
        NODE("node:"),
        CLUSTER("//");

        /** The text after the prefix. */
        final String form;

        Kind(String form) {
            this.form = form;
        }
    }

    /**
     * Parses a URL.
     *
     * @param properties more settings, which must not contradict those of the URL; may be null
     * @throws SQLException with a message that contains the error and the correct form
     */
    static JdbcUrl parse(String url, Properties properties) throws SQLException {
        try {
            return parseAll(url, properties);
        } catch (SQLException e) {
            String hidden = UrlSecrets.hiddenIn(e.getMessage(), String.valueOf(url));
            throw hidden.equals(e.getMessage()) ? e : new SQLException(hidden, e.getSQLState(), e.getErrorCode());
        }
    }

    private static JdbcUrl parseAll(String url, Properties properties) throws SQLException {
        if (url == null || !url.startsWith(PREFIX)) {
            throw malformed(url, "it must begin with " + PREFIX + "; the forms are " + FORMS);
        }
        TestedH2.require();
        if (USER_INFO.matcher(url).lookingAt()) {
            throw UrlSettings.error("The URL has a user or a password before '@'. Give them as the properties user and"
                    + " password, or write " + PREFIX + "//host:port/DATABASE;USER=...;PASSWORD=... .");
        }
        String rest = url.substring(PREFIX.length());
        int semicolon = rest.indexOf(';');
        int question = rest.indexOf('?');
        if (semicolon >= 0 && question >= 0) {
            throw malformed(
                    url, "it mixes ';' and '?': write all settings as ;KEY=VALUE or all as ?key=value&key=value");
        }
        int end = semicolon >= 0 ? semicolon : question;
        String location = end < 0 ? rest : rest.substring(0, end);
        Kind kind = kind(url, location);
        Map<UrlSetting, String> settings = new EnumMap<>(UrlSetting.class);
        if (end >= 0) {
            addAll(url, settings, rest.substring(end + 1), semicolon >= 0 ? ";" : "&");
        }
        if (properties != null) {
            addAll(url, settings, properties);
        }
        if (settings.containsKey(UrlSetting.DEFAULT_LOCK_TIMEOUT)) {
            settings.putIfAbsent(UrlSetting.LOCK_TIMEOUT, settings.get(UrlSetting.DEFAULT_LOCK_TIMEOUT));
        }
        if ("TRUE".equals(settings.get(UrlSetting.FORBID_CREATION))) {
            settings.put(UrlSetting.IFEXISTS, "TRUE");
        }
        // URLs of H2 have this value in all forms.
        settings.remove(UrlSetting.AUTO_SERVER, "FALSE");
        UrlSettings.checkForm(settings, kind.form);
        JavaModules.require(kind, settings);
        long places = Stream.of(UrlSetting.BACKUPS, UrlSetting.RESTORE_FROM)
                .filter(each -> !settings.getOrDefault(each, "").isEmpty())
                .count();
        if (places > 1) {
            throw malformed(url, "BACKUPS also restores the database, so remove RESTORE_FROM");
        }
        for (UrlSetting flag : List.of(UrlSetting.RESTORE_REQUIRED, UrlSetting.COPY)) {
            if (places == 0 && "TRUE".equals(settings.get(flag))) {
                throw malformed(url, flag.key() + " needs RESTORE_FROM or BACKUPS with the backup location");
            }
        }
        return locate(url, kind, location.substring(kind.form.length()), settings);
    }

    /** Returns the settings of a URL of any form. */
    static Map<UrlSetting, String> settings(String url) throws SQLException {
        Map<UrlSetting, String> settings = new EnumMap<>(UrlSetting.class);
        String[] parts = url.split("[;?]", 2);
        if (parts.length == 2) {
            addAll(url, settings, parts[1], url.charAt(parts[0].length()) == ';' ? ";" : "&");
        }
        return settings;
    }

    private static Kind kind(String url, String location) throws SQLException {
        for (Kind kind : Kind.values()) {
            if (location.startsWith(kind.form)) {
                return kind;
            }
        }
        throw malformed(url, "after jdbc:flotilla: comes mem:, file:, node: or //; the forms are " + FORMS);
    }

    private static JdbcUrl locate(String url, Kind kind, String location, Map<UrlSetting, String> settings)
            throws SQLException {
        switch (kind) {
            case MEMORY -> {
                String name = location.isEmpty() ? "unnamed-" + UNNAMED.incrementAndGet() : location;
                return new JdbcUrl(kind, name, null, List.of(), settings);
            }
            case FILE -> {
                Path path = path(url, location);
                return new JdbcUrl(kind, path.getFileName().toString(), path, List.of(), settings);
            }
            case NODE -> {
                return node(url, path(url, location), settings);
            }
            default -> {
                return cluster(url, location, settings);
            }
        }
    }

    private static JdbcUrl node(String url, Path path, Map<UrlSetting, String> settings) throws SQLException {
        UrlSettings.addFromProcess(settings, System::getProperty, System::getenv);
        if (settings.containsKey(UrlSetting.PEERS) && settings.containsKey(UrlSetting.JOIN)) {
            throw malformed(
                    url, "PEERS is for the first nodes of a new cluster, JOIN for later nodes: use only one of them");
        }
        if (UrlSettings.NODE_LISTS.stream().filter(settings::containsKey).count() > 1) {
            throw malformed(url, "DISCOVER replaces PEERS and JOIN: use only one of them");
        }
        if (settings.containsKey(UrlSetting.EXPECT) && !settings.containsKey(UrlSetting.DISCOVER)) {
            throw malformed(url, "EXPECT needs DISCOVER with the name of the instances");
        }
        if (settings.containsKey(UrlSetting.HTTP)
                && !settings.get(UrlSetting.HTTP).matches(".+:\\d+")) {
            throw malformed(url, "HTTP needs a host and a port, such as HTTP=0.0.0.0:7412");
        }
        for (UrlSetting one : List.of(UrlSetting.LISTEN, UrlSetting.ADVERTISE, UrlSetting.HTTP)) {
            if (settings.containsKey(one)) {
                settings.put(one, hostAndPort(url, settings.get(one)));
            }
        }
        for (UrlSetting list : UrlSettings.NODE_LISTS) {
            if (settings.containsKey(list)) {
                settings.put(list, String.join(",", hosts(url, settings.get(list))));
            }
        }
        String name = settings.getOrDefault(UrlSetting.DATABASE, DEFAULT_DATABASE);
        return new JdbcUrl(Kind.NODE, name, path, List.of(), settings);
    }

    /** Returns the configuration of the node of a {@code node:} URL. */
    NodeConfig node() {
        return new NodeConfig(path, settings);
    }

    private static JdbcUrl cluster(String url, String location, Map<UrlSetting, String> settings) throws SQLException {
        int slash = location.indexOf('/');
        String hostList = slash < 0 ? location : location.substring(0, slash);
        String name = slash < 0 || slash == location.length() - 1 ? DEFAULT_DATABASE : location.substring(slash + 1);
        if (name.indexOf('/') >= 0) {
            throw malformed(url, "the database's name must not contain '/'");
        }
        if (settings.containsKey(UrlSetting.CERTS)
                && settings.getOrDefault(UrlSetting.USER, "").isEmpty()) {
            settings.put(UrlSetting.USER, CertificateFiles.clientName(Path.of(settings.get(UrlSetting.CERTS))));
        }
        // An invalid map fails now, with the whole URL in the message.
        addressMap(url, settings);
        return new JdbcUrl(Kind.CLUSTER, name, null, hosts(url, hostList), settings);
    }

    /** Returns the hosts, with the advertised address for a forwarded one. A node with two addresses would count twice for a majority. */
    List<String> advertisedHosts() throws SQLException {
        Map<String, String> map = addressMap();
        Map<String, String> advertised = new TreeMap<>();
        map.forEach((node, reachable) -> advertised.putIfAbsent(reachable, node));
        return hosts.stream()
                .map(host -> map.containsKey(host) ? host : advertised.getOrDefault(host, host))
                .toList();
    }

    /** Returns the reachable addresses of nodes by their advertised ones. */
    Map<String, String> addressMap() throws SQLException {
        return addressMap(plain(), settings);
    }

    private static Map<String, String> addressMap(String url, Map<UrlSetting, String> settings) throws SQLException {
        Map<String, String> map = new TreeMap<>();
        String pairs = settings.getOrDefault(UrlSetting.ADDRESS_MAP, "");
        for (String pair : pairs.isEmpty() ? new String[0] : pairs.split(",", -1)) {
            String[] sides = pair.split("=", -1);
            if (sides.length != 2 || sides[0].isBlank() || sides[1].isBlank()) {
                throw malformed(url, "'" + pair + "' in ADDRESS_MAP is not a pair such as db1:7411=localhost:17411");
            }
            String advertised = hostAndPort(url, sides[0].trim());
            if (map.put(advertised, hostAndPort(url, sides[1].trim())) != null) {
                throw malformed(url, "ADDRESS_MAP has " + advertised + " twice: keep one of the pairs");
            }
        }
        return map;
    }

    private static List<String> hosts(String url, String list) throws SQLException {
        List<String> hosts = new ArrayList<>();
        for (String host : list.split(",", -1)) {
            hosts.add(hostAndPort(url, host.trim()));
        }
        return hosts;
    }

    /** Validates an address and adds the default port. An IPv6 address must be in brackets. */
    private static String hostAndPort(String url, String host) throws SQLException {
        if (host.isEmpty()) {
            throw malformed(url, "a host is missing: write //host:port,host:port/DATABASE");
        }
        if (host.contains("=") || host.contains("@")) {
            throw malformed(url, "'" + host + "' is no host: write settings after a ';'");
        }
        int colon = host.lastIndexOf(':');
        if (colon < 0 || host.endsWith("]")) {
            return host + ":" + DEFAULT_PORT;
        }
        boolean ambiguous = host.indexOf(':') != colon && !host.startsWith("[");
        try {
            int port = Integer.parseInt(host.substring(colon + 1));
            if (colon > 0 && port > 0 && port < 65_536 && !ambiguous) {
                return host;
            }
        } catch (NumberFormatException e) {
            // Reported below.
        }
        throw malformed(url, "'" + host + "' is not host:port with a port from 1 to 65535");
    }

    private static Path path(String url, String text) throws SQLException {
        if (text.isEmpty()) {
            throw malformed(url, "the path of a directory is missing");
        }
        String mistake = PathMistakes.in(text);
        try {
            Path path = withoutLinks(LocalFiles.path(text).toAbsolutePath().normalize());
            if (mistake != null && PathMistakes.isUnused(path)) {
                throw malformed(url, "its path " + mistake);
            }
            if (path.getFileName() == null) {
                throw malformed(url, "the path must name a directory below the root");
            }
            return path;
        } catch (InvalidPathException e) {
            // Windows permits no colon in a name, so an address ends here.
            throw malformed(
                    url,
                    mistake != null ? "its path " + mistake : "'" + text + "' is not a path (" + e.getReason() + ")");
        }
    }

    /**
     * Resolves symbolic links, so that a directory always gives the same path. The path is the key of the open database
     * and determines the name of a new one.
     */
    private static Path withoutLinks(Path path) {
        if (path.getParent() == null) {
            return path;
        }
        try {
            return Files.exists(path)
                    ? path.toRealPath()
                    : withoutLinks(path.getParent()).resolve(path.getFileName());
        } catch (IOException e) {
            return path;
        }
    }

    private static void addAll(String url, Map<UrlSetting, String> settings, String text, String separator)
            throws SQLException {
        boolean afterPassword = false;
        String unknown = null;
        for (String part : parts(text, separator)) {
            if (part.isBlank()) {
                continue;
            }
            int equals = part.indexOf('=');
            if (equals < 0 && afterPassword) {
                throw malformed(
                        url,
                        "the text after PASSWORD is not KEY=VALUE; a password that contains '" + separator
                                + "' must be given as the property password");
            }
            afterPassword = part.trim().toUpperCase(Locale.ROOT).startsWith(UrlSetting.PASSWORD.key());
            if (equals <= 0) {
                throw malformed(url, "'" + UrlSecrets.hiddenInUrl(part) + "' is not KEY=VALUE");
            }
            String key = part.substring(0, equals);
            if (!add(url, settings, key, part.substring(equals + 1)) && unknown == null) {
                unknown = key;
            }
        }
        if (unknown != null && !"TRUE".equals(settings.get(UrlSetting.IGNORE_UNKNOWN_SETTINGS))) {
            throw UrlSettings.unknown(unknown);
        }
    }

    private static void addAll(String url, Map<UrlSetting, String> settings, Properties properties)
            throws SQLException {
        Map<String, String> texts = new TreeMap<>();
        properties.stringPropertyNames().forEach(key -> texts.put(key, properties.getProperty(key)));
        // Those names omit a value that is a path or a number.
        properties.forEach((key, value) ->
                texts.put(key.toString(), value instanceof char[] secret ? new String(secret) : value.toString()));
        List<String> unknown = new ArrayList<>();
        for (Map.Entry<String, String> each : texts.entrySet()) {
            if (!add(url, settings, each.getKey(), each.getValue())) {
                unknown.add(each.getKey());
            }
        }
        if (!"TRUE".equals(settings.get(UrlSetting.IGNORE_UNKNOWN_SETTINGS))) {
            for (String key : unknown) {
                UrlSettings.checkIsForeign(key);
            }
        }
    }

    /**
     * Splits the settings. As in H2, a separator after a backslash does not split. But a password or a path may also end with a backslash, so
     * outside INIT this holds only if no setting follows.
     */
    private static List<String> parts(String text, String separator) {
        List<String> parts = new ArrayList<>();
        for (String part : text.split(separator, -1)) {
            String last = parts.isEmpty() ? "" : parts.get(parts.size() - 1);
            if (last.endsWith("\\") && (INIT.matcher(last).lookingAt() || !(part.isBlank() || part.contains("=")))) {
                parts.set(parts.size() - 1, last.substring(0, last.length() - 1) + separator + part);
            } else {
                parts.add(part);
            }
        }
        return parts;
    }

    /** Returns false if neither Flotilla nor H2 has the setting. */
    private static boolean add(String url, Map<UrlSetting, String> settings, String key, String value)
            throws SQLException {
        String normalKey = UrlSettings.normalKey(key);
        UrlSetting setting = UrlSettings.withKey(normalKey);
        if (setting == null) {
            return ForeignSettings.skips(normalKey, value);
        }
        String checked = setting.checked(value);
        String before = settings.put(setting, checked);
        if (before != null && !before.equals(checked)) {
            throw malformed(
                    url,
                    "the setting " + setting.key() + " is given twice"
                            + (setting == UrlSetting.PASSWORD ? "" : ", as " + before + " and as " + checked));
        }
        return true;
    }

    private static SQLException malformed(String url, String why) {
        return UrlSettings.error(
                "The URL " + UrlSecrets.hiddenInUrl(String.valueOf(url)) + " is invalid: " + why + ".");
    }

    /** Returns the URL without settings. */
    String plain() {
        return PREFIX
                + switch (kind) {
                    case MEMORY -> kind.form + name;
                    case FILE -> kind.form + path;
                    case NODE -> kind.form + path + (name.equals(DEFAULT_DATABASE) ? "" : ";DATABASE=" + name);
                    case CLUSTER -> kind.form + String.join(",", hosts) + "/" + name;
                };
    }

    String text(UrlSetting setting) {
        return settings.getOrDefault(setting, setting.defaultValue());
    }

    long number(UrlSetting setting) {
        return Long.parseLong(text(setting));
    }

    boolean flag(UrlSetting setting) {
        return text(setting).equals("TRUE");
    }

    @Override
    public String toString() {
        return plain();
    }
}
