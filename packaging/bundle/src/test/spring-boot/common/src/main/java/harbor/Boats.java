package harbor;

import java.util.List;
import org.springframework.data.jpa.repository.JpaRepository;

interface Boats extends JpaRepository<Boat, Long> {
    List<Boat> findByNameContainingIgnoreCaseOrderByName(String part);
}
