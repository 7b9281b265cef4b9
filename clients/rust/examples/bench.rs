//! Acquires and releases locks as fast as possible, and prints the speed as JSON, like `ticketing
//! bench --json`. All tasks share one broker.
//!
//!     cargo run --release --example bench -- TASKS KEYS PAIRS [LEASE DIRECTORY]
//!
//! `TICKETING_ADDR`, `TICKETING_TOKEN_FILE` and `TICKETING_CA` are those of the other clients. With a
//! directory, each holder creates a file for its key there and deletes it, so that clients in several
//! languages can check each other: a file that exists already is a double grant.

use std::{
    collections::BTreeMap,
    env,
    error::Error,
    fs,
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use ticketing::{TicketBroker, TlsMode};

struct Bench {
    broker: TicketBroker,
    keys: usize,
    lease: Duration,
    directory: Option<PathBuf>,
    left: AtomicU64,
    /// The last token of each key.
    tokens: Vec<AtomicU64>,
    double_grants: AtomicU64,
    errors: Mutex<BTreeMap<String, u64>>,
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let args: Vec<String> = env::args().skip(1).collect();
    let number = |at: usize, default: u64| args.get(at).map_or(Ok(default), |arg| arg.parse());
    let (tasks, keys, pairs) = (number(0, 64)?, number(1, 32)?, number(2, 40_000)?);

    let addrs = env::var("TICKETING_ADDR").unwrap_or_else(|_| "127.0.0.1:5225".into());
    let mut builder = TicketBroker::builder().addrs(addrs.split(',')).max_pending(16384);
    if let Ok(file) = env::var("TICKETING_TOKEN_FILE") {
        builder = builder.token_file(file);
    }
    if let Ok(file) = env::var("TICKETING_CA") {
        builder = builder.tls(TlsMode::Ca(file.into()));
    }
    let broker = builder.connect()?;
    if !broker.wait_ready(Duration::from_secs(10)).await {
        broker.ready()?;
    }
    let bench = Arc::new(Bench {
        broker,
        keys: keys as usize,
        lease: Duration::from_secs(number(3, 30)?),
        directory: args.get(4).map(PathBuf::from),
        left: AtomicU64::new(pairs),
        tokens: (0..keys).map(|_| AtomicU64::new(0)).collect(),
        double_grants: AtomicU64::new(0),
        errors: Mutex::default(),
    });

    let began = Instant::now();
    let running: Vec<_> = (0..tasks as usize).map(|task| tokio::spawn(bench.clone().work(task))).collect();
    let mut samples = Vec::new();
    for task in running {
        samples.extend(task.await?);
    }
    let speed = samples.len() as f64 / began.elapsed().as_secs_f64();
    samples.sort();
    let at = |quantile: f64| samples.get((samples.len() as f64 * quantile) as usize).map_or(0, Duration::as_micros);
    let double_grants = bench.double_grants.load(Ordering::Relaxed);
    println!(
        r#"{{"pairs": {}, "pairs_per_second": {speed:.0}, "acquire_us": {{"p50": {}, "p99": {}, "p999": {}}}, "double_grants": {double_grants}, "errors": {:?}}}"#,
        samples.len(),
        at(0.5),
        at(0.99),
        at(0.999),
        bench.errors.lock().unwrap(),
    );
    bench.broker.close().await?;
    if samples.is_empty() && pairs > 0 {
        return Err("no lock was acquired".into());
    }
    if double_grants > 0 { Err("a lock was granted twice".into()) } else { Ok(()) }
}

impl Bench {
    /// Does pairs until all are done. Returns how long each acquire took.
    async fn work(self: Arc<Self>, task: usize) -> Vec<Duration> {
        let mut samples = Vec::new();
        let take = |left: u64| left.checked_sub(1);
        for round in 0.. {
            if self.left.fetch_update(Ordering::Relaxed, Ordering::Relaxed, take).is_err() {
                break;
            }
            let key = (task + round) % self.keys;
            match self.pair(key).await {
                Ok(took) => samples.push(took),
                Err(err) => *self.errors.lock().unwrap().entry(err.kind().to_string()).or_default() += 1,
            }
        }
        samples
    }

    async fn pair(&self, key: usize) -> Result<Duration, ticketing::Error> {
        let (name, began) = (format!("bench-{key}"), Instant::now());
        let ticket = self.broker.acquire(&name, Duration::from_secs(60), self.lease, Duration::ZERO).await?;
        let took = began.elapsed();
        let token = ticket.token().get();
        let mut fine = self.tokens[key].swap(token, Ordering::Relaxed) < token;
        if let Some(directory) = &self.directory {
            let file = directory.join(&name);
            fine &= fs::File::create_new(&file).is_ok();
            tokio::time::sleep(Duration::from_millis(1)).await;
            fine &= fs::remove_file(&file).is_ok();
        }
        if !fine && !ticket.remaining().is_zero() {
            self.double_grants.fetch_add(1, Ordering::Relaxed);
        }
        ticket.release().await?;
        Ok(took)
    }
}
