package cases;

import io.ticketing.Lock;
import io.ticketing.TicketingException;
import io.ticketing.fence.FenceException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** One "begin" or "connect" command, with the commands inside it. It catches each error, and goes on. */
final class Transaction {
    private static final Map<List<String>, Framework> FRAMEWORKS = new ConcurrentHashMap<>();

    private final Driver driver;

    private interface Step {
        void run() throws Exception;
    }

    /** Leaves a transaction so that its framework rolls it back. */
    private static final class Rollback extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    Transaction(Driver driver) {
        this.driver = driver;
    }

    void open(List<String> command) {
        answer(() -> {
            Framework framework = FRAMEWORKS.computeIfAbsent(command.subList(1, 3),
                    words -> Framework.open(words.get(0), words.get(1)));
            if (command.get(0).equals("begin")) {
                framework.transaction(this::serve);
            } else {
                framework.withoutTransaction(this::serve);
            }
        });
    }

    /** Answers the command that began the transaction. Whoever began it answers the command that ends it. */
    private void serve(Framework.Session session) {
        driver.say("ok");
        while (true) {
            List<String> command = driver.next();
            switch (command.get(0)) {
                case "commit" -> {
                    return;
                }
                case "rollback" -> throw new Rollback();
                case "fence" -> answer(() -> fence(session, command));
                case "read" -> answer(session::read);
                case "execute" -> answer(() -> session.execute(String.join(" ", command.subList(1, command.size()))));
                case "write" -> answer(() -> session.write(command.get(1)));
                case "savepoint" -> answer(() -> session.nested(this::serve));
                default -> driver.say("unsupported");
            }
        }
    }

    private static void fence(Framework.Session session, List<String> command) {
        Lock lock = Holder.GRANTED.get(command.get(1));
        session.fence(lock, command.size() > 2);
    }

    private void answer(Step step) {
        String result = "ok";
        try {
            step.run();
        } catch (Rollback e) {
            result = e.getSuppressed().length == 0 ? "ok" : Driver.error(e.getSuppressed()[0]);
        } catch (FenceException e) {
            result = describe(e);
        } catch (Exception e) {
            result = Driver.error(e);
        }
        driver.say(result);
    }

    private static String describe(FenceException e) {
        if (e.getSuppressed().length > 0) { // the fence has closed the connection
            return Driver.error(e.getSuppressed()[0]);
        }
        return switch (e.reason()) {
            case STALE -> e.getCause() instanceof TicketingException ? "lost" : "stale";
            case ALREADY_APPLIED -> "applied";
            case REFUSED -> "refused";
            case DATABASE -> Driver.error(e);
        };
    }
}
