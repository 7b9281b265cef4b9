//! Takes free locks with the Rust library or with rslock. tools/benchmarks/README.md describes the drivers.

use std::{
    env, fs, io,
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

use redis::{Client, TlsCertificates};
use rslock::LockManager;
use ticketing::TicketBroker;
use tokio::task::JoinSet;

type Error = Box<dyn std::error::Error + Send + Sync>;

const REDIS_LEASE: Duration = Duration::from_secs(30);

/// What all callers share.
enum System {
    Ticketing(TicketBroker),
    Redis(Box<Client>),
}

/// What one caller uses in all rounds.
#[derive(Clone)]
enum Caller {
    Ticketing(TicketBroker),
    Redis(LockManager),
}

impl System {
    fn open(name: &str) -> Result<Self, Error> {
        match name {
            "ticketing" => Ok(Self::Ticketing(TicketBroker::builder().connect()?)),
            "redis" => {
                let url = format!("rediss://127.0.0.1:{}", env::var("REDIS_PORT")?);
                let trust = TlsCertificates { client_tls: None, root_cert: Some(fs::read(env::var("REDIS_CA")?)?) };
                Ok(Self::Redis(Box::new(Client::build_with_tls(url, trust)?)))
            }
            _ => Err("usage: ticketing-bench ticketing|redis".into()),
        }
    }

    /// Gives each caller of rslock its own connection. With one for all, 32 callers are hardly faster than one.
    fn new_caller(&self) -> Caller {
        match self {
            Self::Ticketing(broker) => Caller::Ticketing(broker.clone()),
            Self::Redis(client) => Caller::Redis(LockManager::from_clients(vec![Client::clone(client)])),
        }
    }
}

impl Caller {
    /// Takes a lock and releases it.
    async fn hold(&self, key: &str) -> Result<(), Error> {
        match self {
            Self::Ticketing(broker) => broker.hold([key]).run(async |_| ()).await?,
            Self::Redis(locks) => locks.unlock(&locks.lock(key, REDIS_LEASE).await?).await,
        }
        Ok(())
    }

    /// Returns how many locks one caller has taken by the end.
    async fn repeat(self, key: String, end: Instant) -> Result<u64, Error> {
        static NEXT_NUMBER: AtomicU64 = AtomicU64::new(0);
        let uses_new_keys = env::var_os("BENCH_NEW_KEYS").is_some();
        let mut locks = 0;
        while Instant::now() < end {
            if uses_new_keys {
                let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed);
                self.hold(&format!("{key}:{number}")).await?;
            } else {
                self.hold(&key).await?;
            }
            locks += 1;
        }
        Ok(locks)
    }
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let system = System::open(&env::args().nth(1).unwrap_or_default())?;
    let mut callers = Vec::new();
    // This thread is no worker of the runtime, so it may block.
    for line in io::stdin().lines() {
        let line = line?;
        let (count, milliseconds) = line.split_once(' ').ok_or("invalid command: use CALLERS MILLISECONDS")?;
        let count: usize = count.parse()?;
        callers.resize_with(count.max(callers.len()), || system.new_caller());

        let end = Instant::now() + Duration::from_millis(milliseconds.parse()?);
        let repeat = |number: usize| callers[number].clone().repeat(format!("rust-{number}"), end);
        let all: JoinSet<_> = (0..count).map(repeat).collect();
        let locks: Result<u64, Error> = all.join_all().await.into_iter().sum();
        println!("{}", locks?);
    }
    Ok(())
}
