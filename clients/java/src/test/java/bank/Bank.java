package bank;

import io.ticketing.Locks;
import io.ticketing.fence.Fence;
import io.ticketing.shedlock.TicketingLockProvider;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Scanner;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.scheduling.annotation.EnableScheduling;

/** A Spring Boot application with ShedLock and the fence. internal/test/librarytest runs two of it. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
@EnableSchedulerLock(defaultLockAtMostFor = "1h")
public class Bank {
    private static final Duration SHORT_LEASE = Duration.ofSeconds(8);

    @Bean
    Locks locks() {
        return Locks.builder().retryTime(Duration.ofMinutes(1)).build(); // for a busy machine
    }

    @Bean
    LockProvider guarded(Locks locks) {
        return new TicketingLockProvider(locks, "", SHORT_LEASE).withOverdue("book", Duration.ofHours(1));
    }

    @Bean
    LockProvider takeover(Locks locks) {
        return new TicketingLockProvider(locks, "", SHORT_LEASE).withTakeover();
    }

    @Bean
    Fence fence(DataSource dataSource) throws SQLException {
        Fence fence = new Fence(dataSource);
        fence.migrate();
        return fence;
    }

    /** Runs each line of the input as a command, in a thread of its own. */
    public static void main(String[] args) {
        var application = new SpringApplication(Bank.class);
        application.setDefaultProperties(Map.of(
                "spring.datasource.url", "jdbc:postgresql://" + System.getenv("TEST_POSTGRES") + "/postgres",
                "spring.datasource.username", "postgres",
                "spring.datasource.hikari.maximum-pool-size", "3",
                "spring.main.banner-mode", "off",
                "logging.level.root", "warn"));
        ApplicationContext context = application.run(args);
        context.getBean(Ledger.class).create();
        System.out.println("ready");
        for (var input = new Scanner(System.in); input.hasNextLine();) {
            String command = input.nextLine();
            new Thread(() -> System.out.println(command + ": " + answer(context, command))).start();
        }
        System.exit(0);
    }

    /** Deposits an even amount in small steps, between which other deposits roll back. */
    private static String save(Wallet wallet, int amount) throws InterruptedException {
        for (int saved = 0; saved < amount; saved += 2) {
            try {
                wallet.deposit(true);
            } catch (IllegalStateException e) {
                wallet.deposit(false);
            }
        }
        return "saved";
    }

    private static String answer(ApplicationContext context, String command) {
        Jobs jobs = context.getBean(Jobs.class);
        String[] words = command.split(" ");
        boolean paused = command.endsWith(" paused");
        try {
            String result = switch (words[0]) {
                case "book" -> jobs.book(Integer.parseInt(words[1]));
                case "deposit" -> jobs.deposit(Integer.parseInt(words[1]), paused);
                case "mail" -> jobs.mail(paused);
                case "resume" -> jobs.resume();
                case "save" -> save(context.getBean(Wallet.class), Integer.parseInt(words[1]));
                case "wallet" -> "balance=" + context.getBean(Wallet.class).balance() + ";";
                default -> "balance=" + context.getBean(Ledger.class).balance() + ";";
            };
            return result == null ? "skipped" : result;
        } catch (RuntimeException | InterruptedException e) {
            return ("threw " + e + ", caused by " + NestedExceptionUtils.getMostSpecificCause(e)).replace('\n', ' ');
        }
    }
}
