package io.ticketing.fence;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Finds the transaction that Spring manages for this thread. It also works without Spring. */
final class SpringTransactions {
    private static final boolean PRESENT = isPresent();

    private SpringTransactions() {
    }

    /** Returns the connection of the current transaction on this data source. */
    static Optional<Connection> connection(DataSource dataSource) {
        return PRESENT ? Lookup.connection(dataSource) : Optional.empty();
    }

    /**
     * Sets the savepoints of nested transactions again, after a {@link Seal} has removed them. Otherwise Spring would
     * fail to end them, and its exception would replace that of the fence.
     */
    static void restoreSavepoints(DataSource dataSource) throws SQLException {
        if (PRESENT) {
            Lookup.restoreSavepoints(dataSource);
        }
    }

    /** Lets JPA send its changes into a {@link Seal}, where they fail. Spring then rolls back instead of committing. */
    static void requireNoPendingChanges() {
        if (!PRESENT) {
            return;
        }
        try {
            Lookup.flushEntities();
        } catch (ReflectiveOperationException e) {
            throw new FenceException(FenceException.Reason.REFUSED, "JPA keeps changes from a transaction that has "
                    + "failed its check, and they must not be stored: roll back before you check again", e);
        }
    }

    private static boolean isPresent() {
        try {
            ClassLoader loader = SpringTransactions.class.getClassLoader();
            Class.forName("org.springframework.jdbc.datasource.ConnectionHolder", false, loader);
            return true;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    /** A class of its own, so that Java loads it only if Spring is present. */
    private static final class Lookup {
        private static final String ENTITY_HOLDER = "org.springframework.orm.jpa.EntityManagerHolder";

        static Optional<Connection> connection(DataSource dataSource) {
            return holder(dataSource).map(ConnectionHolder::getConnection);
        }

        /** Spring numbers its savepoints, and only a new one shows how many there have been. */
        static void restoreSavepoints(DataSource dataSource) throws SQLException {
            Optional<ConnectionHolder> holder = holder(dataSource);
            if (holder.isEmpty()) {
                return;
            }
            String prefix = ConnectionHolder.SAVEPOINT_NAME_PREFIX;
            int next = Integer.parseInt(holder.get().createSavepoint().getSavepointName().substring(prefix.length()));
            for (int number = 1; number < next; number++) {
                holder.get().getConnection().setSavepoint(prefix + number);
            }
        }

        /** It uses reflection, because most programs with Spring's transactions have no JPA. */
        static void flushEntities() throws ReflectiveOperationException {
            for (Object resource : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
                boolean isInTransaction =
                        resource instanceof ResourceHolderSupport holder && holder.isSynchronizedWithTransaction();
                if (isInTransaction && resource.getClass().getName().equals(ENTITY_HOLDER)) {
                    Method getter = resource.getClass().getMethod("getEntityManager");
                    getter.getReturnType().getMethod("flush").invoke(getter.invoke(resource));
                }
            }
        }

        private static Optional<ConnectionHolder> holder(DataSource dataSource) {
            if (!TransactionSynchronizationManager.isActualTransactionActive()) {
                return Optional.empty();
            }
            DataSource target = dataSource;
            if (dataSource instanceof TransactionAwareDataSourceProxy proxy) {
                target = proxy.getTargetDataSource();
            }
            if (TransactionSynchronizationManager.getResource(target) instanceof ConnectionHolder holder) {
                return Optional.of(holder);
            }
            return Optional.empty();
        }
    }
}
