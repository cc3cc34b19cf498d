package org.flotilladb.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The guards of the HTTP port, with requests that a browser would not send. */
class ConsoleServerTest {
    private static final String URL = "jdbc:flotilla:mem:guards;MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE";
    private static Connection owner;
    private static ConsoleServer server;
    private static URI address;

    @BeforeAll
    static void start() throws Exception {
        owner = DriverManager.getConnection(URL, "ann", "secret");
        owner.createStatement().execute("CREATE USER bob PASSWORD 'plain'; CREATE TABLE t (id INT PRIMARY KEY)");
        server = new ConsoleServer(
                new InetSocketAddress("127.0.0.1", 0), (database, login) -> DriverManager.getConnection(URL, login));
        address = URI.create(server.address());
    }

    @AfterAll
    static void stop() throws Exception {
        server.close();
        owner.close();
    }

    private static String send(String line, String body, String... headers) throws IOException {
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            String request = line + " HTTP/1.0\r\n" + String.join("\r\n", headers) + "\r\nContent-Length: "
                    + body.length() + "\r\n\r\n" + body;
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private static String host() {
        return "Host: " + address.getAuthority();
    }

    private static String token() {
        return "Authorization: Bearer " + address.getFragment().substring("token=".length());
    }

    private static String call(String name, String login, String body) throws IOException {
        return send("POST /api/" + name, body, host(), token(), "Flotilla-Login: " + login);
    }

    private static String logIn(String user, String password) throws IOException {
        String response = assertStatus(200, call("login", "", "user=" + user + "&password=" + password));
        return response.replaceFirst("(?s).*\"key\":\"(\\w+)\".*", "$1");
    }

    private static String assertStatus(int status, String response) {
        assertTrue(response.startsWith("HTTP/1.1 " + status), response);
        return response;
    }

    @Test
    void callsNeedTheToken() throws IOException {
        assertStatus(200, call("site", "", ""));
        assertStatus(403, send("POST /api/site", "", host()));
        assertStatus(403, send("POST /api/login", "", host(), "Authorization: Bearer " + "0".repeat(32)));
        assertStatus(405, send("GET /api/site", "", host(), token()));
    }

    @Test
    void otherHostsAndOriginsAreRefused() throws IOException {
        assertStatus(200, send("GET /", "", "Host: localhost:9"));
        assertStatus(403, send("GET /", "", "Accept: */*"));
        assertStatus(403, send("GET /", "", "Host: 127.0.0.1.example.com"));
        assertStatus(200, send("POST /api/site", "", host(), token(), "Origin: http://" + address.getAuthority()));
        for (String origin : List.of("null", "http://example.com", "http://127.0.0.1:9")) {
            assertStatus(403, send("POST /api/site", "", host(), token(), "Origin: " + origin));
        }
    }

    @Test
    void pageHasAPolicyAndAllItsFilesAreServed() throws IOException {
        String page = assertStatus(200, send("GET /", "", host()));
        assertTrue(page.contains("default-src 'none'; script-src 'self';"), page);
        assertFalse(page.contains(address.getFragment()), page);
        for (String link : page.split("(src|href)=\"")) {
            if (!link.startsWith("HTTP")) {
                assertStatus(200, send("HEAD /" + link.substring(0, link.indexOf('"')), "", host()));
            }
        }
        for (String path : List.of("/ConsoleServer.class", "/../console/index.html", "/uplot/%2e%2e/a.js", "/a.js")) {
            assertStatus(404, send("GET " + path, "", host()));
        }
    }

    @Test
    void malformedAndLargeRequestsAreRefused() throws IOException {
        assertStatus(400, call("login", "", "user=%"));
        assertStatus(413, call("login", "", "x".repeat((1 << 20) + 1)));
    }

    @Test
    void callsNeedTheLoginOfTheDatabase() throws IOException {
        assertTrue(assertStatus(422, call("login", "", "")).contains("28000"));
        assertStatus(422, call("login", "", "user=ann&password=wrong"));
        assertStatus(401, call("health", "", ""));
        String ann = logIn("ann", "secret");
        assertStatus(200, call("health", ann, ""));
        assertStatus(200, call("logout", ann, ""));
        assertStatus(401, call("health", ann, ""));
    }

    @Test
    void viewsHaveTheRightsOfTheirUser() throws IOException {
        String ann = logIn("ann", "secret");
        String bob = logIn("bob", "plain");
        for (String name : List.of("instances", "sessions", "locks", "statements", "tables", "columns")) {
            assertStatus(200, call("query", bob, "name=" + name));
        }
        for (String name : List.of("stores", "regions", "replication", "jobs", "backups", "regionsOfTable")) {
            assertStatus(200, call("query", ann, "argument=t&name=" + name));
            String refusal = assertStatus(422, call("query", bob, "argument=t&name=" + name));
            assertTrue(refusal.matches("(?s).*\"state\":\"(90040|90096)\".*"), refusal);
        }
    }

    @Test
    void jsonEscapesQuotesAndControlCharacters() {
        assertEquals("[\"\\\"\\\\\\u000a\\u001f\",[],1]", JsonEncoder.of(List.of("\"\\\n\037", List.of(), 1)));
    }

    @Test
    void editorRunsNothingOfAScriptWithAnOpenComment() throws IOException {
        String ann = logIn("ann", "secret");
        String refusal = assertStatus(400, call("run", ann, "tab=1&sql=DROP TABLE t;%0A/* a/*.csv */ SELECT 1"));
        assertTrue(refusal.contains("the comment that begins in line 2 is not closed"), refusal);
        assertFalse(assertStatus(200, call("run", ann, "tab=1&sql=TABLE t")).contains("error"));
    }

    @Test
    void arraysAndRowsKeepTheirElementsApart() throws IOException {
        String sql =
                "SELECT ARRAY['a, b'], ARRAY['a', NULL, 'null'], ROW(1.50, TRUE, ARRAY[X'01']), CAST(NULL AS INT ARRAY)";
        String response = call("run", logIn("ann", "secret"), "tab=1&sql=" + sql);
        List<String> row = Arrays.asList("[\"a, b\"]", "[\"a\", null, \"null\"]", "[1.50, true, [\"01\"]]", null);
        assertTrue(response.contains(JsonEncoder.of(row)), response);
    }
}
