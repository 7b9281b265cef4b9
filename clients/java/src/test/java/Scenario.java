import io.ticketing.Lock;
import io.ticketing.LockRequest;
import io.ticketing.Locks;
import io.ticketing.TicketingException;
import java.time.Duration;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** The Java client in the test of all libraries. It reads "hold KEY LEASE [WAIT]", "check" and "release". */
final class Scenario {
    private static final BlockingQueue<String> COMMANDS = new LinkedBlockingQueue<>();

    private Scenario() {
    }

    public static void main(String[] args) throws InterruptedException {
        Locks locks = Locks.fromEnvironment();
        new Thread(() -> {
            new Scanner(System.in).useDelimiter("\n").forEachRemaining(COMMANDS::add);
            System.exit(0);
        }).start();
        while (true) {
            String[] words = COMMANDS.take().split(" ");
            if (words[0].equals("hold")) {
                System.out.println("end " + hold(locks, words));
            }
        }
    }

    private static Duration seconds(String number) {
        return Duration.ofSeconds(Long.parseLong(number));
    }

    private static String hold(Locks locks, String[] words) throws InterruptedException {
        LockRequest request = locks.request(words[1]).lease(seconds(words[2]));
        try (Lock lock = words.length > 3 ? request.tryHold(seconds(words[3])).orElseThrow() : request.hold()) {
            System.out.println("held " + Long.toUnsignedString(lock.token()));
            lock.onLost(() -> COMMANDS.add("release"));
            while (!COMMANDS.take().equals("release")) {
                if (lock.isHeld()) {
                    System.out.println("valid");
                }
            }
            return "ok";
        } catch (TicketingException e) {
            return e.code().matches("lost|unauthorized") ? e.code() : "error " + e.getMessage();
        }
    }
}
