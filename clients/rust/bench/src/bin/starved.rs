//! Holds many locks for internal/test/starved, which describes the commands.

use std::{
    future, hint, io,
    sync::{Arc, Mutex},
    thread,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use ticketing::{Lock, TicketBroker};
use tokio::{
    sync::{oneshot, watch},
    task::{self, JoinSet},
    time,
};

type Error = Box<dyn std::error::Error + Send + Sync>;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const HOUR: Duration = Duration::from_secs(3600);
const HOT_KEYS: usize = 16;
const SHORT_WAIT: Duration = Duration::from_millis(200);
/// The time between two starts of the calls that are due.
const RATE_STEP: Duration = Duration::from_millis(2);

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
async fn burst(broker: &TicketBroker, command: &str, count: usize) -> usize {
    let mut calls = JoinSet::new();
    for number in 0..count {
        match command {
            "contend" => calls.spawn(broker.hold([format!("hot:{}", number % HOT_KEYS)]).run(|_| task::yield_now())),
            "try" => calls.spawn(broker.hold([format!("order:{number}")]).try_once().run(async |_| ())),
            _ => calls.spawn(broker.hold([format!("order:{number}")]).run(async |_| ())),
        };
    }
    calls.join_all().await.iter().filter(|result| result.is_err()).count()
}

/// Starts calls at the rate per second until its sender is dropped. Returns a line for each call.
async fn offer(broker: TicketBroker, rate: watch::Receiver<f64>) -> Vec<String> {
    let now = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    let (mut calls, mut due, mut last) = (JoinSet::new(), 0.0, Instant::now());
    while rate.has_changed().is_ok() {
        time::sleep(RATE_STEP).await;
        let step = last.elapsed();
        last += step;
        due += *rate.borrow() * step.as_secs_f64();
        while (calls.len() as f64) < due.floor() {
            let (key, began) = (format!("rate:{}", calls.len()), now());
            let call = Box::pin(broker.hold([key.clone()]).wait(SHORT_WAIT).run(async |_| ()));
            calls.spawn(async move {
                let succeeded = call.await.is_ok();
                format!("{key} {began} {} {succeeded}", now())
            });
        }
    }
    calls.join_all().await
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
    let mut load = None;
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
            "rate" => {
                let (rate, _) = load.get_or_insert_with(|| {
                    let (sender, receiver) = watch::channel(0.0);
                    (sender, tokio::spawn(offer(broker.clone(), receiver)))
                });
                rate.send(count.parse()?)?;
                0
            }
            "calls" => {
                let (rate, offering) = load.take().ok_or("no calls: use rate first")?;
                drop(rate);
                let lines = offering.await?;
                println!("{}\n{}", lines.len(), lines.join("\n"));
                0
            }
            _ => burst(&broker, command, count.parse()?).await,
        };
        let mut held = held.lock().unwrap();
        let lost = held.check();
        println!("{failed} {lost} {}", held.least.as_millis());
        held.least = HOUR;
    }
    Ok(())
}
