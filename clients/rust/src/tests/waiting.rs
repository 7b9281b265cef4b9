//! What a long wait logs.

use std::{
    fmt::Debug,
    future::pending,
    sync::{Arc, LazyLock, Mutex},
};

use tokio::time::sleep;
use tracing::{Dispatch, Event, Level, Subscriber, field::Field, subscriber::DefaultGuard};
use tracing_subscriber::{
    Layer,
    layer::{Context, SubscriberExt},
    registry,
};

use super::lab::{HERE, Net, secs, settle, start};
use crate::testing;

/// The fields of each warning with one message.
#[derive(Clone)]
pub(super) struct Log(Arc<Mutex<Vec<String>>>, &'static str);

impl Log {
    fn of_this_thread() -> (Self, DefaultGuard) {
        Self::of_message("still waiting for the lock")
    }

    pub fn of_message(message: &'static str) -> (Self, DefaultGuard) {
        // While only one subscriber exists, `tracing` lets a thread without it turn an event off for all threads.
        static SECOND: LazyLock<Dispatch> = LazyLock::new(|| Dispatch::new(registry()));
        LazyLock::force(&SECOND);
        let log = Self(Arc::default(), message);
        (log.clone(), tracing::subscriber::set_default(registry().with(log)))
    }

    pub fn lines(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }
}

impl<S: Subscriber> Layer<S> for Log {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut fields = Vec::new();
        event.record(&mut |field: &Field, value: &dyn Debug| fields.push(format!("{field}={value:?}")));
        if *event.metadata().level() == Level::WARN && fields[0] == format!("message={}", self.1) {
            self.0.lock().unwrap().push(fields[1..].join(" "));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_long_wait_names_the_holder_at_growing_intervals() {
    let (log, _guard) = Log::of_this_thread();
    let (broker, server) = testing::start();
    let other = server.new_broker();
    tokio::spawn(other.hold(["k"]).note("import 7").run(|_| sleep(secs(100))));
    settle().await;
    broker.hold(["a", "k"]).run(|_| sleep(secs(3600))).await.unwrap();

    let name = &other.cluster().config.name;
    let line = |waited| {
        format!(r#"key="k" waited={waited}s reason="another client holds the lock" holder={name:?} note="import 7""#)
    };
    assert_eq!(log.lines(), [10, 30, 70].map(line));
}

#[tokio::test(start_paused = true)]
async fn a_long_wait_names_a_cooldown_an_outage_and_the_number_of_readers() {
    let (log, _guard) = Log::of_this_thread();
    let (broker, _) = testing::start();
    broker.hold(["cooling"]).minimum(secs(60)).run(async |_| ()).await.unwrap();
    for _ in 0..2 {
        tokio::spawn(broker.hold(["read"]).shared().run(|_| pending::<()>()));
    }
    let alone = Net::default().builder(&[HERE]).connect().unwrap();
    settle().await;
    for (hold, want) in [
        (broker.hold(["cooling"]), "cooling down"),
        (broker.hold(["read"]), "holders=2"),
        (alone.hold(["k"]), "connection refused"),
    ] {
        start(hold.wait(secs(11))).await.unwrap().unwrap_err();
        assert!(log.lines().last().unwrap().contains(want), "{:?}", log.lines());
    }
}

#[tokio::test(start_paused = true)]
async fn a_stalled_try_says_how_to_limit_it() {
    let (log, _guard) = Log::of_this_thread();
    let alone = Net::default().builder(&[HERE]).connect().unwrap();
    start(alone.hold(["k"]).try_once()).await.unwrap().unwrap_err();
    assert!(log.lines()[0].contains("to fail sooner, use a short wait"), "{:?}", log.lines());
}
