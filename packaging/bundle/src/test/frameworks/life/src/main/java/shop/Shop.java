package shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.flyway.autoconfigure.FlywayMigrationStrategy;
import org.springframework.context.annotation.Bean;

/** The application of the stories of .ci/life. It prints what it does, and the class Ledger of the story reads these lines. */
@SpringBootApplication
public class Shop {
    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
        System.out.println("started");
    }

    /** DDL is not a part of a transaction, so a fault may interrupt a migration. The later ones can run twice. */
    @Bean
    FlywayMigrationStrategy repeatInterrupted() {
        return flyway -> {
            if (flyway.info().current() != null && flyway.info().current().getState().isFailed()) {
                flyway.repair();
            }
            flyway.migrate();
        };
    }
}
