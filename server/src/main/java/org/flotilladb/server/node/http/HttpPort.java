package org.flotilladb.server.node.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.jspecify.annotations.Nullable;

/** Serves pages of plain text, and the console. The pages have no login, so they must not show data. Safe for use by many threads. */
public final class HttpPort implements AutoCloseable {
    private static final int THREADS = 4;
    private static final int MAX_WAITING = 256;
    private static final long IDLE_SECONDS = 60;

    /** The JDK reads a request on a thread of the pool, without a time limit. */
    private static final long READ_LIMIT_MS = 2000;

    /** A response. */
    public record Page(int status, String text) {}

    private final Map<String, Supplier<CompletableFuture<Page>>> pages;
    private final @Nullable HttpHandler console;
    private final HttpServer server;
    private final ThreadScheduler timer = new ThreadScheduler("flotilla-http-timer", 1);
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            THREADS, THREADS, IDLE_SECONDS, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_WAITING), HttpPort::daemon);

    /** @param pages by their paths; they must not block, so that a slow page does not delay the others */
    public HttpPort(InetSocketAddress address, Map<String, Supplier<CompletableFuture<Page>>> pages)
            throws IOException {
        this(address, pages, null, null);
    }

    /**
     * @param console receives the requests for all other paths. It must not block either, and may respond on another thread
     * @param tls returns the certificate for a new connection; null: no encryption
     */
    public HttpPort(
            InetSocketAddress address,
            Map<String, Supplier<CompletableFuture<Page>>> pages,
            @Nullable HttpHandler console,
            @Nullable Supplier<SSLContext> tls)
            throws IOException {
        this.pages = new TreeMap<>(pages);
        this.console = console;
        threads.allowCoreThreadTimeOut(true);
        server = tls == null ? HttpServer.create(address, 0) : encrypted(address, tls);
        server.setExecutor(this::runWithLimit);
        server.createContext("/", this::handle);
        // The thread of the server is a daemon only if the thread that starts it is one.
        CompletableFuture.runAsync(server::start, threads).join();
    }

    private static HttpServer encrypted(InetSocketAddress address, Supplier<SSLContext> tls) throws IOException {
        HttpsServer server = HttpsServer.create(address, 0);
        server.setHttpsConfigurator(new HttpsConfigurator(new RenewableContext(tls)));
        return server;
    }

    /** The port that the system has chosen, if the address had port 0. */
    public int port() {
        return server.getAddress().getPort();
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "flotilla-http");
        thread.setDaemon(true);
        return thread;
    }

    /** The interrupt closes the connection. */
    private void runWithLimit(Runnable exchange) {
        FutureTask<Void> task = new FutureTask<>(exchange, null);
        threads.execute(() -> {
            timer.schedule(TimeUnit.MILLISECONDS.toNanos(READ_LIMIT_MS), () -> task.cancel(true));
            task.run();
        });
    }

    private void handle(HttpExchange exchange) throws IOException {
        Supplier<CompletableFuture<Page>> page =
                pages.get(exchange.getRequestURI().getPath());
        if (page == null && console != null) {
            console.handle(exchange);
        } else if (page == null) {
            send(
                    exchange,
                    new Page(404, "There is no such page: ask for " + String.join(" or ", pages.keySet()) + "."));
        } else if (!List.of("GET", "HEAD").contains(exchange.getRequestMethod())) {
            exchange.getResponseHeaders().set("Allow", "GET, HEAD");
            send(exchange, new Page(405, "Use GET or HEAD."));
        } else {
            var unused = page.get()
                    .exceptionally(failure -> new Page(500, String.valueOf(failure.getMessage())))
                    .thenAccept(found -> send(exchange, found));
        }
    }

    private static void send(HttpExchange exchange, Page page) {
        byte[] body = (page.text + "\n").getBytes(StandardCharsets.UTF_8);
        boolean hasBody = !exchange.getRequestMethod().equals("HEAD");
        try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.sendResponseHeaders(page.status, hasBody ? body.length : -1);
            if (hasBody) {
                exchange.getResponseBody().write(body);
            }
        } catch (IOException e) {
            // The client has not waited.
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
        timer.close();
    }
}
