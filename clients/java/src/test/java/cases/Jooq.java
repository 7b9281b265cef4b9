package cases;

import io.ticketing.Lock;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.jooq.impl.DSL;
import org.jooq.tools.jdbc.JDBCUtils;

/** The transactions of jOOQ, which nest with savepoints. */
final class Jooq extends Framework {
    private final Work outside;

    Jooq(DataSource pool) throws SQLException {
        super(pool);
        try (Connection connection = pool.getConnection()) {
            outside = new Work(DSL.using(pool, JDBCUtils.dialect(connection)));
        }
    }

    @Override
    void transaction(Consumer<Session> body) {
        outside.nested(body);
    }

    @Override
    void withoutTransaction(Consumer<Session> body) {
        body.accept(outside);
    }

    private final class Work implements Session {
        private final DSLContext context;

        Work(DSLContext context) {
            this.context = context;
        }

        @Override
        public void fence(Lock lock, boolean once) {
            context.connection(connection -> check(connection, lock, once));
        }

        @Override
        public void read() {
            context.fetch(READ);
        }

        @Override
        public void execute(String sql) {
            context.execute(sql);
        }

        @Override
        public void write(String name) {
            context.execute(WRITE, name);
        }

        @Override
        public void nested(Consumer<Session> body) {
            context.transaction(inner -> body.accept(new Work(inner.dsl())));
        }
    }
}
