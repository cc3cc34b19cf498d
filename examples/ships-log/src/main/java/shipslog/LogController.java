package shipslog;

import java.time.OffsetDateTime;
import java.util.List;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Reads and writes the log with standard SQL. */
@RestController
@RequestMapping("/api")
class LogController {
    private static final int MAX_TEXT_CHARS = 200;
    private static final int MAX_ATTEMPTS = 3;

    record Entry(long id, String text, OffsetDateTime writtenAt, int writtenBy, UUID request) {}

    /** The duration of the commit, and the number of miles after it. */
    record Sailed(long miles, double commitMs) {}

    /** @param request chosen by the page, which repeats it until an instance answers */
    record Text(String text, UUID request) {}

    private final JdbcClient sql;
    private final int instance;

    LogController(JdbcClient sql, @Value("${instance}") int instance) {
        this.sql = sql;
        this.instance = instance;
    }

    @GetMapping("/entries")
    List<Entry> entries() {
        return sql.sql("SELECT id, text, written_at, written_by, request FROM entry ORDER BY id DESC LIMIT 12")
                .query(Entry.class)
                .list();
    }

    @PostMapping("/entries")
    void write(@RequestBody Text entry) {
        String text = entry.text() == null ? "" : entry.text().strip();
        if (!text.isEmpty()) {
            UUID request = entry.request() == null ? UUID.randomUUID() : entry.request();
            insertOnce(text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS)), request);
        }
    }

    /** When a leader dies, the driver may not know whether a commit has succeeded. The unique column answers this at the next attempt. */
    private void insertOnce(String text, UUID request) {
        for (int attempt = 1; ; attempt++) {
            try {
                sql.sql("INSERT INTO entry (text, written_by, request) VALUES (?, ?, ?)")
                        .params(text, instance, request)
                        .update();
                return;
            } catch (DuplicateKeyException e) {
                return;
            } catch (TransientDataAccessException | DataAccessResourceFailureException e) {
                if (attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    @PostMapping("/miles")
    Sailed sail() {
        long begin = System.nanoTime();
        long miles = sql.sql("SELECT sailed FROM FINAL TABLE (UPDATE miles SET sailed = sailed + 1)")
                .query(Long.class)
                .single();
        return new Sailed(miles, (System.nanoTime() - begin) / 1e6);
    }
}
