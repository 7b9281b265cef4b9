package io.ticketing;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import org.springframework.core.Ordered;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the transaction that Spring manages for this thread, and learns of its end. It also works without Spring. */
final class SpringTransaction {
    private static final boolean HAS_SPRING =
            find("org.springframework.transaction.support.TransactionSynchronizationManager").isPresent();
    /** Only an application's tests have this class. */
    private static final Optional<Class<?>> TEST_CONTEXTS =
            find("org.springframework.test.context.transaction.TransactionContextHolder");

    private SpringTransaction() {
    }

    /** Returns the same object throughout a transaction. It is empty outside one, and in the one around a test. */
    static Optional<Transaction> current() {
        return HAS_SPRING ? Callbacks.current() : Optional.empty();
    }

    private static Optional<Class<?>> find(String name) {
        try {
            return Optional.of(Class.forName(name, false, SpringTransaction.class.getClassLoader()));
        } catch (ClassNotFoundException e) {
            return Optional.empty();
        }
    }

    /**
     * A class of its own, so that Java loads it only if Spring is present. Spring has one list of callbacks for each
     * real transaction. A nested or joining one shares it, and a suspended one takes it along.
     */
    private static final class Callbacks implements TransactionSynchronization {
        private final Transaction transaction = new Transaction();

        static Optional<Transaction> current() {
            boolean isInTransaction = TransactionSynchronizationManager.isActualTransactionActive()
                    && TransactionSynchronizationManager.isSynchronizationActive();
            if (!isInTransaction || isAroundTest()) {
                return Optional.empty();
            }
            for (TransactionSynchronization each : TransactionSynchronizationManager.getSynchronizations()) {
                if (each instanceof Callbacks own) {
                    return Optional.of(own.transaction).filter(Transaction::isOpen);
                }
            }
            Callbacks callbacks = new Callbacks();
            TransactionSynchronizationManager.registerSynchronization(callbacks);
            return Optional.of(callbacks.transaction);
        }

        /**
         * Spring's public TestTransaction can't tell the test's transaction from one that the tested code begins, or
         * from those of the threads that the test starts. Their names differ.
         */
        private static boolean isAroundTest() {
            if (TEST_CONTEXTS.isEmpty()) {
                return false;
            }
            try {
                Method getter = TEST_CONTEXTS.get().getDeclaredMethod("getCurrentTransactionContext");
                getter.setAccessible(true);
                Object context = getter.invoke(null);
                if (context == null) {
                    return false;
                }
                Field field = context.getClass().getDeclaredField("transactionDefinition");
                field.setAccessible(true);
                String name = ((TransactionDefinition) field.get(context)).getName();
                return Objects.equals(name, TransactionSynchronizationManager.getCurrentTransactionName());
            } catch (ReflectiveOperationException | RuntimeException e) { // a lock that is kept is the safe mistake
                return false;
            }
        }

        /** The application's callbacks may be slow, or wait for a thread that needs the lock. */
        @Override
        public int getOrder() {
            return Ordered.HIGHEST_PRECEDENCE;
        }

        @Override
        public void beforeCommit(boolean isReadOnly) {
            if (!isReadOnly) {
                transaction.checkLocks();
            }
        }

        @Override
        public void afterCommit() {
            transaction.end();
        }

        @Override
        public void afterCompletion(int status) {
            transaction.end();
        }
    }
}
