package org.flotilladb.server.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.proto.tls.CertificateFiles;
import org.flotilladb.proto.tls.TlsCertificates;
import org.flotilladb.server.node.NodeOptions;
import org.flotilladb.server.node.ServerNode;
import org.flotilladb.server.node.access.NodeSecurity;
import org.flotilladb.server.node.http.HttpPort;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How commands and nodes offer the console. The module {@code console} tests the console itself. */
class ConsoleCommandTest {
    @TempDir
    Path folder;

    @Test
    void demoPrintsTheAddressOfItsConsole() {
        CapturedMain demo = CapturedMain.run("demo", "--memory", "--customers", "1");
        assertEquals(0, demo.code(), demo.err());
        assertTrue(demo.err().matches("(?s).*Console: http://127.0.0.1:\\d+/#token=\\w{32}\\R.*"), demo.err());
    }

    @Test
    void commandRefusesAnAddressForOtherMachines() {
        CapturedMain run = CapturedMain.run("console", "jdbc:flotilla:mem:x", "--listen", "0.0.0.0:7412");
        assertEquals(2, run.code(), run.err());
        assertTrue(run.err().contains("--listen wants a loopback address"), run.err());
    }

    @Test
    void nodeRefusesAConsoleWithoutAddressOrProtection() {
        String url = "jdbc:flotilla:node:" + folder + ";CONSOLE=TRUE;LISTEN=" + ReservedPorts.address();
        String noAddress = assertThrows(SQLException.class, () -> DriverManager.getConnection(url))
                .getMessage();
        assertTrue(noAddress.contains("CONSOLE=TRUE needs an address: add HTTP"), noAddress);
        String exposed = assertThrows(
                        SQLException.class, () -> DriverManager.getConnection(url + ";INSECURE=TRUE;HTTP=0.0.0.0:7412"))
                .getMessage();
        assertTrue(exposed.contains("CONSOLE=TRUE needs certificates: add CERTS"), exposed);
    }

    @Test
    @Tag("heavy")
    void consoleForOtherMachinesNeedsTlsAndTheLoginOfTheDatabase() throws Exception {
        assertEquals(
                0, CapturedMain.run("certs", folder.toString(), "127.0.0.1,::1").code());
        Path certificates = folder.resolve("127.0.0.1");
        String listen = ReservedPorts.address();
        int port = ReservedPorts.port();
        NodeOptions options = NodeOptions.of(folder.resolve("data"), listen)
                .withSecurity(NodeSecurity.of(certificates, false, "first secret"))
                .withHttp("0.0.0.0:" + port)
                .withConsole(true);
        List<String> notices = new CopyOnWriteArrayList<>();
        try (ServerNode node = ServerNode.start(options, notices::add, notices::add)) {
            assertTrue(notices.contains("Console: https://127.0.0.1:" + port + "/"), notices.toString());
            DriverManager.getConnection(
                            "jdbc:flotilla://" + listen + "/main;CA=" + certificates.resolve("ca.crt"),
                            "SA",
                            "first secret")
                    .close();
            // This context trusts only the authority of the cluster.
            TlsClient client =
                    new TlsClient(new TlsCertificates(CertificateFiles.ofNode(certificates)).serverContext(), port);
            client.expect(200, "GET /live", "Host: any", "");
            client.expect(200, "GET /", "Host: [::1]:7412", "");
            client.expect(403, "GET /", "Host: example.com", "");
            String host = "Host: 127.0.0.1";
            client.expect(403, "POST /api/site", host + "\r\nOrigin: http://127.0.0.1", "");
            client.expect(401, "POST /api/health", host, "");
            client.expect(422, "POST /api/login", host, "");
            client.expect(422, "POST /api/login", host, "user=SA&password=wrong");
            String login = client.expect(200, "POST /api/login", host, "database=main&user=SA&password=first+secret");
            String headers = host + "\r\nFlotilla-Login: " + login.replaceFirst("(?s).*\"key\":\"(\\w+)\".*", "$1");
            assertTrue(client.expect(200, "POST /api/health", headers, "").contains(listen));
            for (String name : List.of("instances", "sessions", "stores", "regions", "jobs", "backups")) {
                client.expect(200, "POST /api/query", headers, "name=" + name);
            }
            assertTrue(client.expect(200, "POST /api/run", headers, "sql=BEGIN").contains("\"inTransaction\":true"));
        }
    }

    @Test
    @Tag("heavy")
    void httpPortShowsARenewedCertificateToTheNextConnection() throws Exception {
        List<SSLContext> contexts = new ArrayList<>();
        for (String authority : List.of("first", "second")) {
            Path files = folder.resolve(authority);
            assertEquals(
                    0, CapturedMain.run("certs", files.toString(), "127.0.0.1").code());
            contexts.add(new TlsCertificates(CertificateFiles.ofNode(files.resolve("127.0.0.1"))).serverContext());
        }
        AtomicReference<SSLContext> present = new AtomicReference<>(contexts.get(0));
        try (HttpPort port = new HttpPort(new InetSocketAddress("127.0.0.1", 0), Map.of(), null, present::get)) {
            for (SSLContext context : contexts) {
                present.set(context);
                new TlsClient(context, port.port()).expect(404, "GET /", "Host: any", "");
            }
        }
    }

    private record TlsClient(SSLContext context, int port) {
        String expect(int status, String line, String headers, String body) throws IOException {
            try (Socket socket = context.getSocketFactory().createSocket("127.0.0.1", port)) {
                String request =
                        line + " HTTP/1.0\r\n" + headers + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
                socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
                String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
                assertTrue(response.startsWith("HTTP/1.1 " + status), response);
                return response;
            }
        }
    }
}
