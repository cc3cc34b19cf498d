package harbor;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.quartz.JobExecutionContext;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.RunIdIncrementer;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.core.step.tasklet.Tasklet;
import org.springframework.batch.infrastructure.item.ExecutionContext;
import org.springframework.batch.infrastructure.repeat.RepeatStatus;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.PlatformTransactionManager;

/** An application with jobs of Spring Batch, Quartz and ShedLock. Some jobs stop halfway, for a test to kill their process. */
@SpringBootApplication
@EnableScheduling
public class Harbor {
    static final long STUCK_ORDER = -1;
    static final int CARGO_ITEMS = 10;

    public static void main(String[] arguments) {
        SpringApplication.run(Harbor.class, arguments);
    }

    @Bean
    LockProvider lockProvider(DataSource dataSource) {
        return new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
                .withJdbcTemplate(new JdbcTemplate(dataSource)).usingDbTime().build());
    }

    @Bean
    Job nightly(JobRepository repository, PlatformTransactionManager transactions, WorkLog log) {
        return job("nightly", repository, transactions, (step, chunk) -> {
            log.add("nightly", step.getStepExecution().getJobParameters().getLong("run.id"));
            return RepeatStatus.FINISHED;
        });
    }

    /** Commits one item at a time. Only a restart gets beyond the first half. */
    @Bean
    Job cargo(JobRepository repository, PlatformTransactionManager transactions, WorkLog log) {
        return job("cargo", repository, transactions, (step, chunk) -> {
            ExecutionContext position = step.getStepExecution().getExecutionContext();
            int item = position.getInt("item", 0) + 1;
            log.add("cargo", item);
            if (item > CARGO_ITEMS / 2 && step.getStepExecution().getCommitCount() == item - 1) {
                waitForKill();
            }
            position.putInt("item", item);
            return RepeatStatus.continueIf(item < CARGO_ITEMS);
        });
    }

    private static Job job(String name, JobRepository repository, PlatformTransactionManager transactions, Tasklet work) {
        return new JobBuilder(name, repository)
                .incrementer(new RunIdIncrementer())
                .start(new StepBuilder(name, repository).tasklet(work, transactions).build())
                .build();
    }

    private static void waitForKill() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The Quartz job of an order. Quartz says when it repeats a job whose instance has failed. */
    public static class Delivery implements org.quartz.Job {
        private final WorkLog log;

        Delivery(WorkLog log) {
            this.log = log;
        }

        @Override
        public void execute(JobExecutionContext context) {
            long order = Long.parseLong(context.getJobDetail().getKey().getName());
            log.add(context.isRecovering() ? "recovered delivery" : "delivery", order);
            if (order == STUCK_ORDER && !context.isRecovering()) {
                waitForKill();
            }
        }
    }

    /** Reads and writes in separate transactions, so only ShedLock keeps two instances from taking the same number. */
    @Component
    static class Tide {
        private final LockProvider locks;
        private final WorkLog log;

        Tide(LockProvider locks, WorkLog log) {
            this.locks = locks;
            this.log = log;
        }

        @Scheduled(fixedDelay = 200)
        void count() {
            LockConfiguration lock = new LockConfiguration(Instant.now(), "tide", Duration.ofSeconds(30), Duration.ZERO);
            new DefaultLockingTaskExecutor(locks).executeWithLock((Runnable) () -> log.add("tide", log.last("tide") + 1), lock);
        }
    }
}
