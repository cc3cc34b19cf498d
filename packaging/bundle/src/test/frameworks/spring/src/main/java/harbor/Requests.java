package harbor;

import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.quartz.JobBuilder;
import org.quartz.Scheduler;
import org.quartz.SchedulerException;
import org.quartz.TriggerBuilder;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.JobExecution;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Requests {
    private final CountDownLatch shutdown = new CountDownLatch(1);
    private final WorkLog log;
    private final Scheduler quartz;
    private final JobOperator batch;
    private final JobRepository repository;
    private final Map<String, Job> jobs;

    Requests(WorkLog log, Scheduler quartz, JobOperator batch, JobRepository repository, Map<String, Job> jobs) {
        this.log = log;
        this.quartz = quartz;
        this.batch = batch;
        this.repository = repository;
        this.jobs = jobs;
    }

    @PostMapping("/ready")
    void ready() {}

    @PostMapping("/orders/{number}")
    @Transactional(rollbackFor = SchedulerException.class)
    void order(@PathVariable long number) throws SchedulerException {
        log.add("order", number);
        quartz.scheduleJob(
                JobBuilder.newJob(Harbor.Delivery.class).withIdentity(Long.toString(number)).requestRecovery().build(),
                TriggerBuilder.newTrigger().startNow().build());
    }

    @PostMapping("/jobs/{name}")
    String start(@PathVariable String name) {
        JobExecution run = batch.startNextInstance(jobs.get(name));
        return run.getStatus() + " " + run.getJobParameters().getLong("run.id");
    }

    @PostMapping("/jobs/{name}/recover")
    String recover(@PathVariable String name) throws Exception {
        JobExecution killed = repository.findRunningJobExecutions(name).iterator().next();
        return batch.restart(batch.recover(killed)).getStatus().toString();
    }

    /** A request that is in flight at SIGTERM, and that uses the database during the graceful shutdown. */
    @PostMapping("/last/{number}")
    void last(@PathVariable long number) throws InterruptedException {
        log.add("before shutdown", number);
        shutdown.await();
        for (int i = 0; i < 50; i++) {
            log.add("during shutdown", number * 100 + i);
        }
    }

    @EventListener(ContextClosedEvent.class)
    void onShutdown() {
        shutdown.countDown();
    }
}
