package harbor;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** An application with nothing but Flotilla's dependency and its URL. */
@SpringBootApplication
public class Harbor {
    public static void main(String[] args) {
        SpringApplication.run(Harbor.class, args);
    }
}
