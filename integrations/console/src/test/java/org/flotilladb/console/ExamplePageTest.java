package org.flotilladb.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The page of examples/ships-log in Chromium, with a fake of its instances. .ci/example runs the real ones, and their script. */
@Tag("console")
@Timeout(600)
class ExamplePageTest {
    private static final Path FILES =
            Path.of(System.getProperty("flotilla.root"), "examples/ships-log/src/main/resources/static");

    private final BlockingQueue<String> writes = new LinkedBlockingQueue<>();
    private final BlockingQueue<HttpExchange> listeners = new LinkedBlockingQueue<>();
    private HttpServer instances;
    private ConsoleBrowser browser;

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        browser = new ConsoleBrowser(folder);
        instances = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", this::respond);
        instances.start();
        browser.open("http://127.0.0.1:" + instances.getAddress().getPort() + "/index.html");
        browser.awaitText("leads");
    }

    @AfterEach
    void close() {
        if (instances != null) {
            instances.stop(0);
            browser.close();
        }
    }

    /** No write gets an answer, as without a majority. */
    private void respond(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        if (path.equals("/api/entries/live")) {
            exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
            exchange.sendResponseHeaders(200, 0);
            listeners.add(exchange);
            return;
        } else if (path.equals("/api/entries")) {
            writes.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        }
        List<Map<String, Object>> pages = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            pages.add(Map.of("number", number, "url", "", "isBeingReplaced", false));
        }
        String body = switch (path) {
            case "/api/pages" -> JsonEncoder.of(pages);
            case "/api/instance" -> JsonEncoder.of(Map.of("address", "a", "leader", "a", "servedBy", "a", "readMs", 1));
            case "/api/miles" -> JsonEncoder.of(Map.of("miles", 1, "commitMs", 1));
            case "/index.html", "/page.js", "/page.css" -> Files.readString(FILES.resolve(path.substring(1)));
            default -> "";
        };
        try (exchange) {
            exchange.sendResponseHeaders(body.isEmpty() ? 503 : 200, 0);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void send(String event, Object data) throws Exception {
        HttpExchange listener = listeners.take();
        listener.getResponseBody()
                .write(("event:" + event + "\ndata:" + JsonEncoder.of(data) + "\n\n").getBytes(StandardCharsets.UTF_8));
        listener.getResponseBody().flush();
    }

    private void assertPromisesNoReturn() {
        String text = (String) browser.script("return document.body.innerText");
        assertFalse(text.contains("Nothing is lost") || text.contains("starts again after"), text);
    }

    @Test
    void entryIsPendingAndItsRepetitionsHaveOneId() throws Exception {
        browser.await("//input").sendKeys("Storm", Keys.ENTER);
        browser.await("//li[span = 'Storm' and time = 'pending']");
        String first = writes.take();
        assertEquals(first, writes.take());
        browser.picture("example-pending");

        String request = first.replaceFirst(".*\"request\":\"([0-9a-f-]{36})\".*", "$1");
        send("log", List.of(Map.of("text", "Storm", "writtenAt", 0, "writtenBy", 2, "request", request)));
        browser.await("//ul[count(li) = 1]/li[span = 'Storm' and contains(time, 'instance 2')]");
    }

    @Test
    void pageSaysThatTheScriptHasStopped() throws Exception {
        send("stopped", true);
        browser.awaitText("The script has stopped, and deletes its data");
        assertPromisesNoReturn();
        browser.picture("example-stopped");
    }

    @Test
    void pagePromisesNothingWhileNoInstanceAnswers() {
        instances.stop(0);
        browser.awaitText("No instance answers");
        assertPromisesNoReturn();
    }
}
