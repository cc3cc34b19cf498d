package shipslog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.Changes;
import org.flotilladb.spring.OnChange;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/** Sends the log to the open pages whenever any instance has changed it. */
@RestController
class LiveLog {
    /** A page then connects again, and one that was closed is forgotten. */
    private static final long CONNECTION_MS = 60_000;

    private final LogController log;
    private final Set<SseEmitter> pages = ConcurrentHashMap.newKeySet();

    /** The script creates this file before it stops all instances. */
    private final Path stopped;

    LiveLog(LogController log, @Value("${home}") String home) {
        this.log = log;
        this.stopped = Path.of(home, "stopped");
    }

    @OnChange(tables = "entry")
    void entriesChanged(Changes.Batch batch) {
        sendLog();
    }

    @GetMapping("/api/entries/live")
    SseEmitter open() {
        SseEmitter page = new SseEmitter(CONNECTION_MS);
        page.onTimeout(page::complete);
        page.onCompletion(() -> pages.remove(page));
        pages.add(page);
        try {
            sendLog();
        } catch (RuntimeException e) {
            pages.remove(page);
            throw e;
        }
        return page;
    }

    /** Synchronized, so that an older log does not follow a newer one. */
    private synchronized void sendLog() {
        if (!pages.isEmpty()) {
            send("log", log.entries());
        }
    }

    private void send(String event, Object data) {
        for (SseEmitter page : pages) {
            try {
                page.send(SseEmitter.event().name(event).data(data));
            } catch (IOException | IllegalStateException closed) {
                pages.remove(page);
            }
        }
    }

    /** The web server would wait for these requests. */
    @EventListener(ContextClosedEvent.class)
    void close() {
        if (Files.exists(stopped)) {
            send("stopped", true);
        }
        pages.forEach(SseEmitter::complete);
    }
}
