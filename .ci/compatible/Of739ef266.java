import java.sql.*;
import java.util.*;
import java.util.concurrent.*;
import org.flotilladb.Changes;
import org.flotilladb.FlotillaDataSource;

/** Uses what commit 739ef266 has added to Changes and FlotillaDataSource. */
public class Of739ef266 {
    public static void main(String[] args) throws Exception {
        FlotillaDataSource source = new FlotillaDataSource("jdbc:flotilla:mem:rows", "sa", "");
        source.setSetting("LOCK_TIMEOUT", "60000");
        Application.check(source.getSetting("LOCK_TIMEOUT").equals("60000") && source.getBackups().isEmpty() && !source.isCopy());
        BlockingQueue<Changes.Change> heard = new LinkedBlockingQueue<>();
        try (Connection connection = source.getConnection(); Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE prices(id INT PRIMARY KEY, name VARCHAR) AS VALUES (1, 'rope')");
            try (var unused = Changes.of(source).tables("prices").withExistingRows().batchSize(1).listenToEach(heard::add)) {
                Application.check(next(heard, Changes.Kind.INSERT).get("id", Integer.class) == 1);
                sql.execute("UPDATE prices SET name = 'net'");
                Changes.Change update = next(heard, Changes.Kind.UPDATE);
                Changes.Row before = update.before();
                Application.check(before.columns().equals(List.of("ID", "NAME")) && !before.isOmitted("name"));
                Application.check(before.get("name", String.class).equals("rope") && update.after().getJson("name").equals("\"net\""));
            }
        }
    }

    private static Changes.Change next(BlockingQueue<Changes.Change> heard, Changes.Kind kind) throws InterruptedException {
        Changes.Change change = Objects.requireNonNull(heard.poll(5, TimeUnit.MINUTES), "the listener hears nothing");
        return change.kind() == kind ? change : next(heard, kind);
    }
}
