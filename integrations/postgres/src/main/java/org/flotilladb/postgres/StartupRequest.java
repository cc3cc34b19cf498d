package org.flotilladb.postgres;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.PgException;

/**
 * What a client asks for in its first message.
 *
 * @param settings its further parameters, with those of {@code options}
 * @param extensions the options of the protocol, of which the port knows none
 */
record StartupRequest(String user, String database, Map<String, String> settings, List<String> extensions) {
    private static final int MAX_NAME_CHARS = 256;
    private static final Pattern URL_SYNTAX = Pattern.compile("[\\p{Cntrl};?&/\\\\:=,%@#]");

    /** A backslash protects the next character. */
    private static final Pattern WORD = Pattern.compile("(?s)(?:[^\\s\\\\]++|\\\\.)++");

    static StartupRequest read(ClientMessage message) throws PgException {
        Map<String, String> settings = new LinkedHashMap<>();
        List<String> extensions = new ArrayList<>();
        for (String name = message.string(); !name.isEmpty(); name = message.string()) {
            String value = message.string();
            if (name.startsWith("_pq_.")) {
                extensions.add(name);
            } else {
                settings.put(name, value);
            }
        }
        message.end();
        String user = Objects.requireNonNullElse(settings.remove("user"), "").trim();
        String given = Objects.requireNonNullElse(settings.remove("database"), "");
        String database = given.isEmpty() ? user : given;
        if (user.isBlank() || user.length() > MAX_NAME_CHARS) {
            throw new PgException("28000", "the login needs the name of a user");
        }
        if (database.length() > MAX_NAME_CHARS
                || !database.equals(database.strip())
                || URL_SYNTAX.matcher(database).find()) {
            throw new PgException(
                    "3D000", PgException.quote(database) + " is no name of a database: use one such as main");
        }
        addOptions(Objects.requireNonNullElse(settings.remove("options"), ""), settings);
        return new StartupRequest(user, database, settings, extensions);
    }

    private static void addOptions(String options, Map<String, String> settings) throws PgException {
        for (Matcher word = WORD.matcher(options); word.find(); ) {
            String[] option = word.group()
                    .replaceAll("(?s)\\\\(.)", "$1")
                    .replaceFirst("^(-c|--)", "")
                    .split("=", 2);
            if (option.length == 2) {
                settings.putIfAbsent(option[0].replace('-', '_'), option[1]);
            } else if (!option[0].isEmpty()) {
                throw new PgException(
                        "42601", "the option " + PgException.quote(word.group()) + " is invalid: write -c NAME=VALUE");
            }
        }
    }
}
