//! With SQLite, and with the databases that `TEST_POSTGRES` and `TEST_MYSQL` name. client/fence/fencetest
//! starts those and runs these tests. The table in clients/cases covers transactions that the caller begins.

use super::lab::{open, secs};
use crate::{
    Lock, Ticket, TicketBroker, Token,
    clock::Moment,
    fence::{Dialect, Fence, FenceError},
    requests::Grant,
};
use sqlx::{Pool, pool::PoolOptions};

fn ticket(broker: &TicketBroker, token: u64, durable: bool) -> Ticket {
    let end = Moment::now().after(secs(30));
    let (key, token) = ("rust-42".into(), Token::new(token).unwrap());
    Ticket::new(
        broker.clone(),
        Grant {
            key,
            token,
            lease_end: end,
            durable,
            identity: None,
            late: false,
            trace: None,
            claim: None,
            stop: None,
        },
    )
}

async fn check<DB: Dialect>(pool: Pool<DB>) {
    let (broker, _node, _peer) = open().await;
    let fence = Fence::new(pool);
    fence.migrate().await.unwrap();
    fence.migrate().await.unwrap();

    let shared = Lock::new("rust-42".into(), Token::new(10).unwrap(), true, false, Moment::now().after(secs(30)), None);
    assert!(matches!(fence.begin_once(&shared).await, Err(FenceError::NotExclusive)));
    assert!(matches!(fence.begin_one_of_many(&shared).await, Err(FenceError::NotExclusive)));

    let first = ticket(&broker, 9, true);
    drop(fence.begin_once(&first).await.unwrap()); // rolled back, so it can be tried again
    fence.begin_once(&first).await.unwrap().commit().await.unwrap();
    assert!(matches!(fence.begin_once(&first).await, Err(FenceError::Applied)));
    fence.begin_one_of_many(&first).await.unwrap().commit().await.unwrap();

    let next = ticket(&broker, u64::MAX, true);
    fence.begin_one_of_many(&next).await.unwrap().commit().await.unwrap();
    assert!(matches!(fence.begin_once(&first).await, Err(FenceError::Stale)));
    assert!(matches!(fence.begin_one_of_many(&first).await, Err(FenceError::Stale)));
    assert!(matches!(fence.begin_once(&next).await, Err(FenceError::Applied)));

    let weak = ticket(&broker, 10, false);
    assert!(matches!(fence.begin_once(&weak).await, Err(FenceError::SingleProcess)));
    let fence = fence.allow_single_process();
    assert!(matches!(fence.begin_once(&weak).await, Err(FenceError::Stale)));
}

#[cfg(any(feature = "postgres", feature = "sqlite"))]
async fn check_invalid_row<DB: Dialect>(pool: Pool<DB>) {
    let (broker, _node, _peer) = open().await;
    let err = Fence::new(pool).begin_once(&ticket(&broker, 9, true)).await.expect_err("the token was accepted");
    assert!(matches!(err, FenceError::Database(_)) && err.to_string().contains("invalid token"), "{err}");
}

#[cfg(any(feature = "postgres", feature = "sqlite"))]
const STORE_INVALID: &str = "UPDATE ticketing_fences SET token = '99999999999999999999' WHERE lock_key = 'rust-42'";

#[cfg(feature = "sqlite")]
#[tokio::test]
async fn sqlite_rejects_old_tokens() {
    let pool: sqlx::SqlitePool = PoolOptions::new().max_connections(1).connect("sqlite::memory:").await.unwrap();
    check(pool.clone()).await;
    sqlx::query(STORE_INVALID).execute(&pool).await.unwrap();
    check_invalid_row(pool).await;
}

#[cfg(feature = "postgres")]
#[tokio::test]
#[ignore = "needs TEST_POSTGRES"]
async fn postgresql_ends_frozen_holders_and_rejects_old_tokens() {
    let pool: sqlx::PgPool = PoolOptions::new().connect(&std::env::var("TEST_POSTGRES").unwrap()).await.unwrap();
    let (broker, _node, _peer) = open().await;
    let quick = Fence::new(pool.clone()).frozen_after(Some(secs(1) / 20));
    quick.migrate().await.unwrap();
    let begin = async |fence: &Fence<_>, token| {
        tokio::time::timeout(secs(60), fence.begin_once(&ticket(&broker, token, true))).await.expect("still blocked")
    };

    let slow = begin(&quick, 2).await.unwrap();
    let commit = async {
        tokio::time::sleep(secs(1) / 3).await;
        slow.commit().await
    };
    assert!(matches!(tokio::join!(begin(&quick, 1), commit), (Err(FenceError::Stale), Ok(()))));

    // The timeout also applies between the statements of the holder's check.
    let idle = quick.clone().frozen_after(None).idle_timeout(secs(5));
    for (holder, token) in [(&quick, 3), (&idle, 5)] {
        let frozen = begin(holder, token).await.unwrap();
        begin(&quick, token + 1).await.unwrap().commit().await.unwrap();
        frozen.commit().await.unwrap_err();
    }

    let mut blind = pool.begin().await.unwrap(); // as with a role that may not read pg_locks
    sqlx::query("CREATE TEMP TABLE pg_locks ()").execute(&mut *blind).await.unwrap();
    quick.check(&mut blind, &ticket(&broker, 7, true)).await.unwrap();
    blind.rollback().await.unwrap();

    check(pool.clone()).await;
    sqlx::query(STORE_INVALID).execute(&pool).await.unwrap();
    check_invalid_row(pool).await;
}

#[cfg(feature = "mysql")]
#[tokio::test]
#[ignore = "needs TEST_MYSQL"]
async fn mysql_rejects_old_tokens() {
    let pool: sqlx::MySqlPool = PoolOptions::new().connect(&std::env::var("TEST_MYSQL").unwrap()).await.unwrap();
    check(pool).await;
}
