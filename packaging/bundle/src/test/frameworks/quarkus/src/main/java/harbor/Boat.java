package harbor;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;

@Entity
public class Boat {
    @Id
    @GeneratedValue
    Long id;
}
