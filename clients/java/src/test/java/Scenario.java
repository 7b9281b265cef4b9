import io.ticketing.Lock;
import io.ticketing.Locks;
import io.ticketing.TicketingException;
import java.time.Duration;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** The Java client in the test of all libraries. It reads "hold KEY LEASE_SECONDS", "check" and "release". */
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
                System.out.println("end " + hold(locks, words[1], Duration.ofSeconds(Long.parseLong(words[2]))));
            }
        }
    }

    private static String hold(Locks locks, String key, Duration lease) throws InterruptedException {
        try (Lock lock = locks.request(key).lease(lease).hold()) {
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
