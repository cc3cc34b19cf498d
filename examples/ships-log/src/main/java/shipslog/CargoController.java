package shipslog;

import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Moves barrels between holds, as a bank transfers money. A load on these paths shows whether a deployment loses commits. */
@RestController
@RequestMapping("/api/cargo")
class CargoController {
    /**
     * @param unexplained the number of holds whose barrels differ from the recorded moves
     * @param moves the IDs of all recorded moves
     */
    record Cargo(long barrels, long unexplained, List<Long> moves) {}

    private final JdbcClient sql;

    CargoController(JdbcClient sql) {
        this.sql = sql;
    }

    @PostMapping("/{id}/{source}/{target}")
    @Transactional
    void move(@PathVariable long id, @PathVariable int source, @PathVariable int target) {
        // All transactions lock the holds in one order, so they cannot deadlock.
        add(Math.min(source, target), source < target ? -1 : 1);
        add(Math.max(source, target), source < target ? 1 : -1);
        sql.sql("INSERT INTO move VALUES (?, ?, ?)").params(id, source, target).update();
    }

    private void add(int hold, int barrels) {
        sql.sql("UPDATE hold SET barrels = barrels + ? WHERE id = ?").params(barrels, hold).update();
    }

    @GetMapping
    Cargo cargo() {
        List<Long> moves = sql.sql("SELECT id FROM move").query(Long.class).list();
        return sql.sql("""
                        SELECT SUM(barrels), COUNT(*) FILTER (WHERE barrels <> 100
                            + (SELECT COUNT(*) FROM move WHERE target = hold.id) - (SELECT COUNT(*) FROM move WHERE source = hold.id))
                        FROM hold""")
                .query((row, number) -> new Cargo(row.getLong(1), row.getLong(2), moves))
                .single();
    }
}
