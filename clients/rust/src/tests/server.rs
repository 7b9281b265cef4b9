//! With the real server that `TEST_ADDR` names. internal/test/librarytest starts it and runs these tests.

use std::{env, time::SystemTime};

use super::lab::secs;
use crate::{ErrorKind, TicketBroker, Token};

fn connect() -> TicketBroker {
    let [addr, token] = ["TEST_ADDR", "TICKETING_TOKEN"].map(|name| env::var(name).unwrap());
    TicketBroker::builder().addrs([addr]).token(token).connect().unwrap()
}

/// Returns a start whose minute can't end during a test, and that the server still accepts.
fn soon() -> SystemTime {
    SystemTime::now() + secs(120)
}

#[tokio::test]
#[ignore = "needs TEST_ADDR"]
async fn a_job_runs_until_it_succeeds() {
    let (broker, start) = (connect(), soon());
    let job = |start| broker.hold(["report"]).job().once_per(secs(60)).scheduled_at(start).overdue(secs(3600));
    for result in [Err(()), Ok(())] {
        assert_eq!(job(start).run(async |_| result).await.unwrap(), result);
    }
    let work = async |_| Ok::<(), ()>(());
    assert_eq!(job(start).run(work).await.unwrap_err().kind(), ErrorKind::Done);
    assert_eq!(job(start + secs(3600)).run(work).await.unwrap_err().kind(), ErrorKind::Clock);
    assert_eq!(job(start + secs(60)).zone("UTC").run(work).await.unwrap_err().kind(), ErrorKind::Zone);
    assert_eq!(job(start + secs(60)).zone("Europe/Berlin").run(work).await.unwrap(), Ok(()));
}

#[tokio::test]
#[ignore = "needs TEST_ADDR"]
async fn a_tick_succeeds_once_unless_it_is_run_again() {
    let (broker, start) = (connect(), soon());
    let job = |schedule: &str| broker.hold(["payroll"]).job().schedule(schedule).zone("Asia/Tokyo").scheduled_at(start);
    let work = async |_| Ok::<(), ()>(());
    assert_eq!(job("61 * * * *").run(work).await.unwrap_err().kind(), ErrorKind::Schedule);
    assert_eq!(job("* * * * *").interrupted_if(|| true).run(work).await.unwrap_err().kind(), ErrorKind::Interrupted);
    assert_eq!(job("* * * * *").run(work).await.unwrap(), Ok(()));
    let err = job("* * * * *").run(work).await.unwrap_err();
    assert!(err.skip().is_some_and(|skip| skip.doubt.is_none() && skip.succeeded_at.is_some()), "{err}");
    assert_eq!(job("* * * * *").again().run(work).await.unwrap(), Ok(()));
    assert!(job("@yearly").run(work).await.unwrap_err().skip().unwrap().doubt.is_some());
}

#[tokio::test]
#[ignore = "needs TEST_ADDR"]
async fn an_observer_sees_a_semaphore_fill_and_empty() {
    let broker = connect();
    let mut observer = broker.observe("pool");
    let mut holds = Vec::new();
    assert_eq!(observer.next().await.unwrap().count, 0);
    for (at, note) in ["first", "second"].into_iter().enumerate() {
        holds.push(tokio::spawn(broker.hold(["pool"]).slots(2).note(note).run(|_| std::future::pending::<()>())));
        assert_eq!(observer.next().await.unwrap().oldest[at].note, note);
    }
    assert!(broker.hold(["pool"]).shared().try_once().run(async |_| ()).await.unwrap_err().is(ErrorKind::Held));
    while let Some(hold) = holds.pop() {
        hold.abort();
        assert_eq!(observer.next().await.unwrap().oldest.len(), holds.len());
    }
}

#[tokio::test]
#[ignore = "needs TEST_ADDR"]
async fn a_namespace_denies_every_call() {
    let (key, token) = ("theirs/k", Token::new(7).unwrap());
    for result in [
        connect().acquire(key, secs(60), secs(60), secs(0)).await.map(drop),
        connect().hold([key]).run(async |_| ()).await,
        connect().renew(key, token, secs(1)).await,
        connect().release(key, token).await,
        connect().observe(key).next().await.map(drop),
    ] {
        assert_eq!(result.unwrap_err().kind(), ErrorKind::Denied);
    }
}
