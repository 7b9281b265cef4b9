//! Holds many locks for internal/test/starved, which describes the commands.

use std::{
    future, hint, io,
    sync::{Arc, Mutex},
    thread,
    time::Duration,
};

use ticketing::{Lock, TicketBroker};
use tokio::{sync::oneshot, task::JoinSet, time};

type Error = Box<dyn std::error::Error + Send + Sync>;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const HOUR: Duration = Duration::from_secs(3600);

struct Held {
    locks: Vec<Lock>,
    least: Duration,
}

impl Held {
    /// Updates `least`, and returns how many locks are lost.
    fn check(&mut self) -> usize {
        self.least = self.locks.iter().map(Lock::remaining).fold(self.least, Duration::min);
        self.locks.iter().filter(|lock| lock.remaining().is_zero()).count()
    }
}

/// Returns how many calls have failed.
async fn hold(broker: &TicketBroker, held: &Mutex<Held>, count: usize) -> usize {
    let mut failed = 0;
    for number in 0..count {
        let (granted, grant) = oneshot::channel();
        tokio::spawn(broker.hold([format!("shard:{number}")]).run(async |locks| {
            let _ = granted.send(locks);
            future::pending::<()>().await;
        }));
        match grant.await {
            Ok(locks) => held.lock().unwrap().locks.extend(locks),
            Err(_) => failed += 1,
        }
    }
    failed
}

/// Returns how many calls have failed.
async fn burst(broker: &TicketBroker, count: usize, is_try: bool) -> usize {
    let mut calls = JoinSet::new();
    for number in 0..count {
        let hold = broker.hold([format!("order:{number}")]);
        let hold = if is_try { hold.try_once() } else { hold };
        calls.spawn(hold.run(async |_| ()));
    }
    calls.join_all().await.iter().filter(|result| result.is_err()).count()
}

/// Computes until the program ends.
fn work() {
    loop {
        hint::black_box(());
    }
}

async fn keep_checking(held: Arc<Mutex<Held>>) {
    loop {
        time::sleep(CHECK_INTERVAL).await;
        held.lock().unwrap().check();
    }
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let broker = TicketBroker::builder().connect()?;
    let held = Arc::new(Mutex::new(Held { locks: Vec::new(), least: HOUR }));
    tokio::spawn(keep_checking(held.clone()));
    // This thread is no worker of the runtime, so it may block.
    for line in io::stdin().lines() {
        let line = line?;
        let (command, count) = line.split_once(' ').ok_or("invalid command: use NAME COUNT")?;
        let failed = match command {
            "hold" => hold(&broker, &held, count.parse()?).await,
            "work" => {
                for _ in 0..count.parse()? {
                    thread::spawn(work);
                }
                0
            }
            _ => burst(&broker, count.parse()?, command == "try").await,
        };
        let mut held = held.lock().unwrap();
        let lost = held.check();
        println!("{failed} {lost} {}", held.least.as_millis());
        held.least = HOUR;
    }
    Ok(())
}
