package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.flotilladb.junit.FlotillaTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;

@FlotillaTest(scripts = "more-boats.sql")
@DataJpaTest
class SliceTest {
    @Test
    void sliceKeepsTheDatabaseOfTheExtension(@Autowired Boats boats) {
        assertEquals(2, boats.count());
    }
}
