package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

@SpringBootTest
@Import(Containers.class)
abstract class SharedContainer {
    private static int boats;

    @Test
    void classSeesTheRowsOfEarlierClasses(@Autowired JdbcTemplate jdbc) {
        jdbc.update("INSERT INTO boats VALUES (?)", getClass().getSimpleName());
        assertEquals(++boats, jdbc.queryForObject("SELECT COUNT(*) FROM boats", Integer.class));
    }
}

class FirstSharingTest extends SharedContainer {}

class SecondSharingTest extends SharedContainer {}
