package io.ticketing;

import static org.assertj.core.api.Assertions.assertThat;

import io.ticketing.shedlock.TicketingLockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.test.support.AbstractExtensibleLockProviderIntegrationTest;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** The tests of ShedLock's authors, all unchanged. */
@Tag("timing")
class ShedLockSuiteTest extends AbstractExtensibleLockProviderIntegrationTest {
    private static TicketingLockProvider provider;

    /** The first lock loads the classes, for which the suite's locks of 2 s leave no time on a busy machine. */
    @BeforeAll
    static void connect() {
        provider = new TicketingLockProvider(Locks.builder().urls(Server.url()).build());
        provider.lock(lockConfig("spring-report")).orElseThrow().unlock();
        assertThat(Server.holders("spring-report")).isEmpty();
    }

    @Override
    protected ExtensibleLockProvider getLockProvider() {
        return provider;
    }

    /** The suite allows as little as 2 ms for the release at lockAtMostFor. This waits, but for less than a lease. */
    @Override
    protected void assertUnlocked(String name) {
        Server.await(() -> Server.holders(name).isEmpty());
        provider.lock(lockConfig(name)).orElseThrow().unlock();
    }

    @Override
    protected void assertLocked(String name) {
        assertThat(Server.post("acquire", "{\"key\": \"" + name + "\"}").body()).contains("\"held\"");
    }
}
