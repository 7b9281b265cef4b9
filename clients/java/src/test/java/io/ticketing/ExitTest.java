package io.ticketing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What happens to jobs when a real JVM exits. */
@Timeout(120)
class ExitTest {
    private Process process;
    private BufferedReader output;

    private void start(String scenario) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        process = new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"),
                Program.class.getName(), scenario).redirectErrorStream(true).start();
        output = process.inputReader(UTF_8);
    }

    private void terminateAfter(String text) {
        assertThat(output.lines().anyMatch(line -> line.contains(text))).as(text).isTrue();
        process.toHandle().destroy(); // unlike the process's own method, it leaves the output open
    }

    /** Returns the rest of the output. */
    private String awaitExit() throws InterruptedException {
        assertThat(process.waitFor(Server.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        return output.lines().collect(Collectors.joining("\n"));
    }

    @AfterEach
    void stop() {
        process.destroyForcibly();
    }

    @Test
    void exitInsideAJobWarnsAndNoHookFreesTheLock() throws Exception {
        start("inside");
        assertThat(awaitExit()).contains("job \"k\": the program is exiting inside the job", "releases: 0");
    }

    @Test
    void exitWaitsForTheConfirmationOfASuccess() throws Exception {
        start("confirmed");
        assertThat(awaitExit()).contains("the exit waits", "confirming").doesNotContain("inside the job");
    }

    @Test
    void waitEndsWithTheLease() throws Exception {
        start("expired");
        assertThat(awaitExit()).contains("unconfirmed");
        assertThat(process.exitValue()).isZero();
    }

    @Test
    void signalEndsTheWait() throws Exception {
        start("silent");
        terminateAfter("the exit waits");
        awaitExit();
    }

    @Test
    void signalPreventsTheWait() throws Exception {
        start("running");
        terminateAfter("unconfirmed");
        assertThat(awaitExit()).doesNotContain("the exit waits");
    }

    @Test
    void leaderHandsOverAtASignal() throws Exception {
        start("leader");
        terminateAfter("leading");
        assertThat(awaitExit()).contains("releasing: succeeded").doesNotContain("inside the job");
    }

    static final class Program {
        private static final Duration LONG_LEASE = ofSeconds(250);
        private static final Node NODE = new Node(new FakeServer());
        private static final LockRequest REQUEST = Locks.builder().build(List.of(NODE)).request("k");

        private Program() {
        }

        public static void main(String[] arguments) throws InterruptedException {
            switch (arguments[0]) {
                case "inside" -> exitInsideJob();
                case "leader" -> lead();
                case "confirmed" -> succeed(LONG_LEASE, Program::confirmDuringExit);
                case "expired" -> succeed(ofSeconds(5), Node::lackLeader);
                case "silent" -> succeed(LONG_LEASE, Node::lackLeader);
                default -> {
                    succeed(LONG_LEASE, Node::lackLeader);
                    Thread.sleep(Long.MAX_VALUE);
                }
            }
        }

        private static void exitInsideJob() throws InterruptedException {
            REQUEST.job().run(lock -> {
                Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                    lock.close(Outcome.SUCCEEDED);
                    System.out.println("releases: " + NODE.got("release").size());
                }));
                System.exit(0);
            });
        }

        private static void lead() throws InterruptedException {
            NODE.faults.put("release", request -> {
                System.out.println("releasing: " + request.entries().get(0).get("outcome").getAsString());
                return request.pass().call();
            });
            REQUEST.elect(lock -> {
                System.out.println("leading");
                return lock.awaitEnd(ofDays(1));
            });
        }

        /** Reports a success as a close does, but doesn't wait half a minute for its confirmation. */
        private static void succeed(Duration lease, Node.Fault release) throws InterruptedException {
            NODE.faults.put("release", release);
            Hold hold = REQUEST.job().lease(lease).hold().hold;
            hold.abandon();
            hold.grant("k").release(Outcome.SUCCEEDED, null, ZERO, Deadline.now());
            System.out.println("unconfirmed");
        }

        private static Answer confirmDuringExit(Node.Request request) throws Exception {
            if (!Exit.mayHaveBegun()) {
                return Node.lackLeader(request);
            }
            Thread.sleep(500);
            System.out.println("confirming");
            return request.pass().call();
        }
    }
}
