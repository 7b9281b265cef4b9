-- table: Creates the table, also in MariaDB.
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key varchar(128) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin PRIMARY KEY,
  token    bigint unsigned NOT NULL,
  accepted boolean NOT NULL
) ENGINE=InnoDB;

-- once: Stores a token that is greater than the stored one. It always locks the key's row.
-- The row stores the result, because the number of changed rows depends on an option of the driver.
-- MySQL has deprecated VALUES(), but MariaDB has no alternative.
INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES ({key}, {token}, TRUE)
ON DUPLICATE KEY UPDATE accepted = token < VALUES(token), token = GREATEST(token, VALUES(token));

-- many: Like once, but also accepts an equal token.
INSERT INTO ticketing_fences (lock_key, token, accepted) VALUES ({key}, {token}, TRUE)
ON DUPLICATE KEY UPDATE accepted = token <= VALUES(token), token = GREATEST(token, VALUES(token));

-- result: Reads the stored token as text, and whether the previous statement accepted its token.
-- A plain SELECT could read an old snapshot, or take one before the check of a further key has waited.
SELECT CAST(token AS char) AS token, accepted FROM ticketing_fences WHERE lock_key = {key} FOR UPDATE;

-- savepoint: Sets a savepoint. Outside a transaction, the server forgets it at once.
SAVEPOINT ticketing_probe;

-- release: Removes the savepoint. Fails with error 1305 outside a transaction.
RELEASE SAVEPOINT ticketing_probe;

-- autocommit: Returns 1 if autocommit is on, otherwise 0.
SELECT @@autocommit + 0;

-- savepoint_calls: Returns a name and a count. A savepoint raises the count if the transaction has used a table,
-- because the server passes it to each storage engine in use.
SHOW SESSION STATUS LIKE 'Handler_savepoint';

-- require_unused: Fails with SQLSTATE 25001 after the first use of a table, and also after BEGIN.
SET TRANSACTION READ WRITE;

-- isolation: Returns a name and the session's isolation level. Old versions of MariaDB know only the first name, and
-- MySQL only the second.
SHOW SESSION VARIABLES WHERE variable_name IN ('tx_isolation', 'transaction_isolation');

-- engine: Returns the table's storage engine, which must be InnoDB.
SELECT engine FROM information_schema.tables
WHERE table_schema = DATABASE() AND table_name = 'ticketing_fences';

-- stored: Reads the stored token as text, without a wait for its row.
SELECT CAST(token AS char) AS token FROM ticketing_fences WHERE lock_key = {key};

-- seal: After a rollback, begins a transaction that can't write, for drivers that would begin a normal one.
START TRANSACTION READ ONLY;
