-- table: Creates the table. Tokens are text with 20 digits, because SQLite's integers are too small.
CREATE TABLE IF NOT EXISTS ticketing_fences (
  lock_key text NOT NULL PRIMARY KEY,
  token    text NOT NULL CHECK (length(token) = 20)
);

-- once: Stores a token that is greater than the stored one, and then changes one row. It always locks the database.
INSERT INTO ticketing_fences (lock_key, token) VALUES ({key}, substr('00000000000000000000' || {token}, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token;

-- many: Like once, but also accepts an equal token.
INSERT INTO ticketing_fences (lock_key, token) VALUES ({key}, substr('00000000000000000000' || {token}, -20))
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token <= excluded.token;

-- result: Reads the stored token as text.
SELECT token FROM ticketing_fences WHERE lock_key = {key};

-- empty_write: Changes nothing, but makes a driver begin its transaction if it does so only before a write.
DELETE FROM ticketing_fences WHERE 0;
