//! Holds a lock until its standard input ends.
//!
//!     cargo run --example job -- KEY [COOLDOWN_SECONDS]
//!
//! With a cooldown, the job is skipped if it is running elsewhere or has just run. Otherwise it waits for
//! its turn. `TICKETING_ADDR`, `TRACEPARENT` and `TRACESTATE` work as for `ticketing run`.

use std::{env, error::Error, io, time::Duration};

use ticketing::{ErrorKind, Lock, TicketBroker};

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let key = env::args().nth(1).ok_or("usage: job KEY [COOLDOWN_SECONDS]")?;
    let addrs = env::var("TICKETING_ADDR").unwrap_or_else(|_| "127.0.0.1:5225".into());
    let broker = TicketBroker::builder()
        .addrs(addrs.split(','))
        .trace_parent_fn(|| env::var("TRACEPARENT").ok())
        .trace_state_fn(|| env::var("TRACESTATE").ok())
        .connect()?;
    // Dropping the future would not end the thread of the work, so a stop must wait for it.
    let hold = broker.hold([key]).lease(Duration::from_secs(60)).stoppable(Duration::MAX);
    let result = match env::args().nth(2) {
        Some(seconds) => hold.try_once().run_with_cooldown(Duration::from_secs(seconds.parse()?), work).await,
        None => hold.run(work).await,
    };
    let closed = broker.close().await;
    match result {
        Err(err) if err.is(ErrorKind::Held) => println!("skipped: {err}"),
        result => result??,
    }
    Ok(closed?)
}

async fn work(locks: Vec<Lock>) -> io::Result<()> {
    println!("running with token {}", locks[0].token());
    tokio::task::spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink())).await?.map(drop)
}
