//! The Rust client in the test of all libraries. It reads `hold KEY LEASE_SECONDS [WAIT_SECONDS]`, `check` and `release`.

use std::{env, error::Error, fmt::Debug, io, process, thread, time::Duration};

use ticketing::{ErrorKind, Lock, TicketBroker, TlsMode};
use tokio::sync::mpsc;
use tracing::{Event, Level, Subscriber, field::Field, subscriber::set_global_default};
use tracing_subscriber::{
    Layer, Registry,
    layer::{Context, SubscriberExt},
};

/// Prints the library's warnings.
struct Warnings;

impl<S: Subscriber> Layer<S> for Warnings {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if *event.metadata().level() == Level::WARN {
            event.record(&mut |field: &Field, value: &dyn Debug| eprint!("{field}={value:?} "));
            eprintln!();
        }
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    set_global_default(Registry::default().with(Warnings))?;
    let mut builder = TicketBroker::builder();
    if let Ok(addrs) = env::var("TICKETING_ADDR") {
        builder = builder.addrs(addrs.split(','));
    }
    if let Ok(file) = env::var("TICKETING_TOKEN_FILE") {
        builder = builder.token_file(file);
    }
    if let Ok(file) = env::var("TICKETING_CA") {
        builder = builder.tls(TlsMode::Ca(file.into()));
    }
    let broker = builder.connect()?;
    let (sender, mut commands) = mpsc::unbounded_channel();
    thread::spawn(move || {
        drop(io::stdin().lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        process::exit(0);
    });
    while let Some(command) = commands.recv().await {
        let words: Vec<_> = command.split(' ').collect();
        let ["hold", key, lease, ref wait @ ..] = words[..] else { continue };
        let mut hold = broker.hold([key]).lease(Duration::from_secs(lease.parse()?));
        if let [seconds] = wait {
            hold = hold.wait(Duration::from_secs(seconds.parse()?));
        }
        let work = async |locks: Vec<Lock>| {
            println!("held {}", locks[0].token());
            while commands.recv().await.is_some_and(|command| command != "release") {
                if !locks[0].remaining().is_zero() {
                    println!("valid");
                }
            }
        };
        match hold.run(work).await {
            Ok(()) => println!("end ok"),
            Err(err) if err.is(ErrorKind::Lost) => println!("end lost"),
            Err(err) if err.is(ErrorKind::AuthenticationFailed) => println!("end unauthorized"),
            Err(err) => println!("end error {err}"),
        }
    }
    Ok(())
}
