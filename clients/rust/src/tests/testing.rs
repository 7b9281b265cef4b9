//! The stand-in for the server.

use std::{future::pending, time::SystemTime};

use tokio::time::{Instant, sleep};

use super::lab::{secs, settle, start};
use crate::{Domain, ErrorKind, Hold, Job, testing};

async fn kind(hold: Hold) -> Option<ErrorKind> {
    let err = hold.try_once().run(async |_| ()).await.err()?;
    Some(if err.is(ErrorKind::Held) { ErrorKind::Held } else { err.kind() })
}

#[tokio::test(start_paused = true)]
async fn revoke_drops_the_work_at_once_and_serves_the_queue() {
    let (broker, server) = testing::start();
    let hold = tokio::spawn(broker.hold(["a", "k"]).run(|_| pending::<()>()));
    sleep(secs(3600)).await;
    let next = start(server.new_broker().hold(["k"]));
    settle().await;
    assert!(server.is_held("k") && !next.is_finished());

    let began = Instant::now();
    server.revoke("k");
    assert_eq!(hold.await.unwrap().unwrap_err().kind(), ErrorKind::Lost);
    next.await.unwrap().unwrap();
    assert!(began.elapsed().is_zero() && !server.is_held("a") && !server.is_held("k"));
}

#[tokio::test(start_paused = true)]
#[should_panic = "the lock is not held"]
async fn revoking_a_free_lock_fails_the_test() {
    testing::start().1.revoke("misspelled");
}

#[tokio::test(start_paused = true)]
async fn waits_and_leases_end_on_time() {
    let (broker, _) = testing::start();
    let began = Instant::now();
    let first = broker.acquire("k", secs(0), secs(30), secs(0)).await.unwrap();
    assert!(broker.acquire("k", secs(5), secs(30), secs(0)).await.unwrap_err().is(ErrorKind::Held));
    assert!(broker.hold(["k"]).wait(secs(5)).run(async |_| ()).await.unwrap_err().is(ErrorKind::Held));
    assert_eq!(began.elapsed().as_secs(), 10);

    let second = broker.acquire("k", secs(60), secs(30), secs(0)).await.unwrap();
    assert_eq!((began.elapsed().as_secs(), second.domain()), (30, Domain::Cluster));
    assert!(second.token() > first.token());
    assert_eq!(first.release().await.unwrap_err().kind(), ErrorKind::NotCurrent);
}

#[tokio::test(start_paused = true)]
async fn only_brokers_of_one_server_share_locks() {
    let ((broker, server), (separate, _)) = (testing::start(), testing::start());
    let inner = async |_| (kind(server.new_broker().hold(["k"])).await, kind(separate.hold(["k"])).await);
    assert_eq!(broker.hold(["k"]).run(inner).await.unwrap(), (Some(ErrorKind::Nested), None));
}

#[tokio::test(start_paused = true)]
async fn nobody_overtakes_a_writer_and_observers_see_the_readers() {
    let (broker, _) = testing::start();
    let mut observer = broker.observe("k");
    assert_eq!(observer.next().await.unwrap().count, 0);
    for (at, note) in ["first", "second"].into_iter().enumerate() {
        tokio::spawn(broker.hold(["k"]).shared().note(note).run(|_| pending::<()>()));
        assert_eq!(observer.next().await.unwrap().oldest[at].note, note);
    }
    assert_eq!(kind(broker.hold(["k"]).slots(2)).await, Some(ErrorKind::Held));

    let writer = start(broker.hold(["k"]));
    settle().await;
    assert_eq!(kind(broker.hold(["k"]).shared()).await, Some(ErrorKind::Held));
    writer.abort();
    settle().await;
    assert_eq!(kind(broker.hold(["k"]).shared()).await, None);
}

#[tokio::test(start_paused = true)]
async fn cooldowns_and_minimums_keep_a_key_unavailable() {
    let (broker, server) = testing::start();
    broker.hold(["a"]).run_with_cooldown(secs(60), async |_| Ok::<(), ()>(())).await.unwrap().unwrap();
    broker.hold(["b"]).minimum(secs(120)).run(async |_| ()).await.unwrap();
    let began = Instant::now();
    for (key, free_after) in [("a", 60), ("b", 120)] {
        assert!(!server.is_held(key));
        broker.hold([key]).run(async |_| ()).await.unwrap();
        assert_eq!(began.elapsed().as_secs(), free_after);
    }
}

#[tokio::test(start_paused = true)]
async fn a_job_runs_until_it_succeeds_and_again_after_a_reset() {
    let timings: [fn(Job) -> Job; 2] = [|job| job.schedule("@daily"), |job| job.once_per(secs(86_400))];
    for timing in timings {
        let ((broker, server), due) = (testing::start(), SystemTime::now() + secs(86_400));
        let job = || timing(broker.hold(["k"]).job().zone("UTC").scheduled_at(due));
        let succeed = async |_| Ok::<(), ()>(());
        assert_eq!(job().run(async |_| Err::<(), ()>(())).await.unwrap(), Err(()));
        job().run(succeed).await.unwrap().unwrap();
        assert_eq!(job().run(succeed).await.unwrap_err().kind(), ErrorKind::Done);
        job().again().run(succeed).await.unwrap().unwrap();
        server.reset_job("k");
        job().run(succeed).await.unwrap().unwrap();
    }
}
