package harbor;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;

/** Records each piece of work, so that a test finds work that was lost or done twice. */
@Component
class WorkLog {
    private final JdbcTemplate sql;

    WorkLog(JdbcTemplate sql) {
        this.sql = sql;
    }

    void add(String kind, long number) {
        sql.update("INSERT INTO work (kind, number, process) VALUES (?, ?, ?)", kind, number, ProcessHandle.current().pid());
    }

    long last(String kind) {
        return sql.queryForObject("SELECT COALESCE(MAX(number), 0) FROM work WHERE kind = ?", Long.class, kind);
    }
}
