package harbor;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.LocalDate;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.flotilladb.Changes;
import org.flotilladb.spring.OnChange;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.stereotype.Component;

/** Stores a boat, and prints what the listener hears, and which meters and threads of Flotilla exist. */
@Component
public class Arrivals implements ApplicationRunner {
    private final CompletableFuture<String> heard = new CompletableFuture<>();
    private final Boats boats;
    private final MeterRegistry meters;

    Arrivals(Boats boats, MeterRegistry meters) {
        this.boats = boats;
        this.meters = meters;
    }

    @OnChange(tables = "boat")
    public void arrived(Changes.Change change) {
        if (change.kind() == Changes.Kind.INSERT) {
            heard.complete(change.getString("name"));
        }
    }

    @Override
    public void run(ApplicationArguments arguments) throws Exception {
        boats.save(new Boat("Swift", LocalDate.of(2001, 2, 3)));
        System.out.println("boats: " + boats.count());
        if (!arguments.containsOption("flotilla.listeners.auto-startup")) {
            System.out.println("heard: " + heard.get(1, TimeUnit.MINUTES));
        }
        meters.getMeters().forEach(meter -> System.out.println("meter: " + meter.getId().getName()));
        Thread.getAllStackTraces().keySet().forEach(thread -> System.out.println("thread: " + thread.getName()));
    }
}
