package harbor;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import java.time.Instant;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.jobrunr.configuration.JobRunr;
import org.jobrunr.scheduling.JobScheduler;
import org.jobrunr.storage.StorageProvider;
import org.jobrunr.storage.sql.h2.H2StorageProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
public class SchedulerTest {
    private static final Semaphore RUNS = new Semaphore(0);

    private final DataSource dataSource = Databases.of(Databases.newUrl());

    public static void sail() {
        RUNS.release();
    }

    @Test
    void jobRunrRunsJob() throws Exception {
        StorageProvider storage = new H2StorageProvider(dataSource);
        JobScheduler jobs = JobRunr.configure().useStorageProvider(storage).useBackgroundJobServer().initialize().getJobScheduler();
        jobs.enqueue(() -> sail());
        RUNS.acquire();
        JobRunr.destroy();
    }

    @Test
    void dbSchedulerRunsTask() throws Exception {
        Databases.run(dataSource, """
                CREATE TABLE scheduled_tasks (
                    task_name VARCHAR(100), task_instance VARCHAR(100), task_data VARBINARY, priority SMALLINT,
                    execution_time TIMESTAMP WITH TIME ZONE NOT NULL, picked BOOLEAN NOT NULL, picked_by VARCHAR(50),
                    last_success TIMESTAMP WITH TIME ZONE, last_failure TIMESTAMP WITH TIME ZONE, consecutive_failures INT,
                    last_heartbeat TIMESTAMP WITH TIME ZONE, version BIGINT NOT NULL, PRIMARY KEY (task_name, task_instance))
                """);
        OneTimeTask<Void> task = Tasks.oneTime("sail").execute((instance, context) -> sail());
        Scheduler scheduler = Scheduler.create(dataSource, task).build();
        scheduler.schedule(task.instance("1"), Instant.now());
        scheduler.start();
        RUNS.acquire();
        scheduler.stop();
    }
}
