package io.ticketing.fence;

import java.sql.Connection;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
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
        static Optional<Connection> connection(DataSource dataSource) {
            if (!TransactionSynchronizationManager.isActualTransactionActive()) {
                return Optional.empty();
            }
            DataSource target = dataSource;
            if (dataSource instanceof TransactionAwareDataSourceProxy proxy) {
                target = proxy.getTargetDataSource();
            }
            if (TransactionSynchronizationManager.getResource(target) instanceof ConnectionHolder holder) {
                return Optional.of(holder.getConnection());
            }
            return Optional.empty();
        }
    }
}
