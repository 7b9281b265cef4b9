package recipes;

import static org.quartz.CronScheduleBuilder.cronSchedule;
import static org.quartz.JobBuilder.newJob;
import static org.quartz.TriggerBuilder.newTrigger;

import io.ticketing.Locks;
import java.sql.SQLException;
import java.time.ZoneId;
import java.util.TimeZone;
import org.quartz.Job;
import org.quartz.JobExecutionContext;
import org.quartz.Scheduler;
import org.quartz.SchedulerException;
import org.quartz.impl.StdSchedulerFactory;

/** The recipe for Quartz in docs/libraries/schedulers.md. */
public final class QuartzRecipe {
    private static final Locks LOCKS = Locks.fromEnvironment();
    private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

    private QuartzRecipe() {
    }

    /** Quartz creates an instance for each call. */
    public static class Report implements Job {
        @Override
        public void execute(JobExecutionContext context) {
            LOCKS.request(context.getJobDetail().getKey().getName())
                    .schedule("* * * * *").zone(ZONE)
                    .scheduledAt(context.getScheduledFireTime().toInstant())
                    .stoppable(true)
                    .asRunnable(Work::report).run();
        }
    }

    /** Schedules the jobs. */
    public static void main(String[] args) throws SchedulerException, InterruptedException, SQLException {
        Scheduler scheduler = StdSchedulerFactory.getDefaultScheduler();
        for (String key : Work.KEYS) {
            var times = cronSchedule("0 * * * * ?").inTimeZone(TimeZone.getTimeZone(ZONE));
            var job = newJob(Report.class).withIdentity(key).build();
            scheduler.scheduleJob(job, newTrigger().withSchedule(times).build());
        }
        scheduler.start();
        Work.warmUp(LOCKS);
        System.out.println("ready");
    }
}
