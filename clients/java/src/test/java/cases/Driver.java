package cases;

import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;

/** Java's driver for the table of cases. clients/cases/README.md has its protocol. An instance serves one ID. */
final class Driver {
    private static final Map<String, Driver> ALL = new ConcurrentHashMap<>();

    final String id;

    private final BlockingQueue<List<String>> commands = new LinkedBlockingQueue<>();
    private final Thread thread = new Thread(this::serve);

    private Driver(String id) {
        this.id = id;
    }

    public static void main(String[] args) {
        Scanner input = new Scanner(System.in);
        while (input.hasNextLine()) {
            List<String> words = List.of(input.nextLine().split(" "));
            ALL.computeIfAbsent(words.get(0), Driver::new).receive(words.subList(1, words.size()));
        }
        System.exit(0);
    }

    private void receive(List<String> command) {
        if (command.get(0).equals("cancel")) {
            thread.interrupt();
            return;
        }
        commands.add(command);
        if (thread.getState() == Thread.State.NEW) {
            thread.start();
        }
    }

    private void serve() {
        List<String> first = next();
        if (first.get(0).equals("hold")) {
            new Holder(this, first).hold();
        } else {
            new Transaction(this).open(first);
        }
    }

    /** Waits for the next command, and keeps an interrupt for later. */
    List<String> next() {
        boolean interrupted = false;
        while (true) {
            try {
                List<String> command = commands.take();
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
                return command;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
    }

    void say(String result) {
        System.out.println(id + " " + result);
    }

    static String error(Throwable failure) {
        return "error " + failure.toString().replaceAll("\\s+", " ");
    }
}
