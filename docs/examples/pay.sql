-- Pays an order, unless a newer holder of the lock has written. It needs the table ticketing_fences from fencing.md. Run it with:
--
--   ticketing run order-42 -- sh -c 'psql -v key="$TICKETING_KEY" -v fence="$TICKETING_FENCE" -f pay.sql'
--
-- If the first INSERT changes no row, gset fails, and psql exits before the payment.
\set ON_ERROR_STOP on
BEGIN;
INSERT INTO ticketing_fences (lock_key, token) VALUES (:'key', :fence)
ON CONFLICT (lock_key) DO UPDATE SET token = excluded.token
WHERE ticketing_fences.token < excluded.token
RETURNING token AS passed \gset
INSERT INTO payments SELECT 42, 100 WHERE NOT EXISTS (SELECT 1 FROM payments WHERE order_id = 42);
COMMIT;
